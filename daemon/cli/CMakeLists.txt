find_package(Boost 1.81 REQUIRED COMPONENTS json program_options)
find_package(absl REQUIRED)
# The page of `quorumd console` is embedded into the program.
set(page_source ${CMAKE_CURRENT_BINARY_DIR}/console/page_files.cpp)
set(page ${CMAKE_CURRENT_SOURCE_DIR}/console/page)
set(page_files index.html icon.svg console.css main.js dom.js cluster.js charts.js keys.js tree.js details.js values.js editor.js
  route.js difference.js lists.js links.js keyspaces.js busiest.js)
list(TRANSFORM page_files PREPEND ${page}/ OUTPUT_VARIABLE page_paths)
add_custom_command(OUTPUT ${page_source} VERBATIM
  COMMAND ${CMAKE_COMMAND} -D "files=${page_files}" -D folder=${page} -D to=${page_source} -P ${CMAKE_CURRENT_SOURCE_DIR}/console/embed.cmake
  DEPENDS ${page_paths} console/embed.cmake)
# A change of the page recompiles only this file.
set_source_files_properties(${page_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# Only this file needs etcd's messages.
set_source_files_properties(keys/mirror_question.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# These sources work on each key, byte or request.
set(hot "/(bench|import|export|csv_records|pair_doubts|pair_lines|json_dump|sorted_keys|kv_output|range_pages|escapes|json_output|streams).cpp")
quorumd_library(cli
  SOURCES accounts/account_calls.cpp accounts/auth.cpp accounts/role.cpp accounts/user.cpp
          framework/args.cpp framework/command_context.cpp framework/command_error.cpp framework/commands.cpp framework/completion.cpp framework/escapes.cpp framework/help.cpp framework/json_output.cpp framework/manual.cpp framework/new_file.cpp framework/other_words.cpp framework/password_input.cpp framework/permission_text.cpp framework/progress_bar.cpp framework/run_other.cpp framework/screen.cpp framework/target.cpp framework/terminal.cpp framework/version.cpp
          framework/ca_folder.cpp framework/keyspace_calls.cpp framework/node_metrics.cpp framework/node_settings.cpp framework/snapshot_text.cpp framework/route_settings.cpp
          keys/command_guard.cpp keys/guarded_command.cpp keys/json_dump.cpp
          keys/claim.cpp keys/compact.cpp keys/csv_records.cpp keys/del.cpp keys/export.cpp keys/get.cpp keys/import.cpp keys/key_range.cpp keys/kv_output.cpp keys/lease.cpp keys/lease_name.cpp keys/lock.cpp keys/pair_doubts.cpp keys/pair_lines.cpp keys/put.cpp keys/range_pages.cpp keys/sorted_keys.cpp keys/txn.cpp keys/txn_text.cpp keys/watch.cpp
          cluster/alarm.cpp cluster/backup_download.cpp cluster/charter.cpp framework/group_status.cpp framework/hotstuff_status.cpp cluster/hash.cpp cluster/health.cpp cluster/joiner.cpp cluster/leader.cpp cluster/member.cpp cluster/member_order.cpp cluster/member_table.cpp cluster/settings.cpp cluster/snapshot_commands.cpp cluster/snapshot_save.cpp cluster/status_command.cpp cluster/voters_after.cpp
          measuring/bench.cpp measuring/latency.cpp measuring/latency_table.cpp measuring/profile.cpp measuring/timing.cpp measuring/timing_table.cpp measuring/top.cpp measuring/top_frame.cpp
          local/check_config.cpp local/init.cpp local/inspect_command.cpp local/member_files.cpp local/recover.cpp local/serve.cpp local/srv_discovery.cpp
          console/cluster_view.cpp console/console.cpp console/console_service.cpp console/gate.cpp console/http_server.cpp console/key_details.cpp console/key_tree_view.cpp console/list_views.cpp framework/condition_output.cpp console/url_text.cpp ${page_source}
          framework/link_rows.cpp sites/link.cpp sites/link_accept.cpp sites/site_accounts.cpp local/cert.cpp cluster/invite.cpp local/reload.cpp
          keyspaces/keyspace.cpp keyspaces/keyspace_load.cpp keyspaces/keyspace_options.cpp
          keys/mirror_command.cpp keys/mirror_question.cpp local/etcd.cpp local/etcd_data_dir.cpp local/etcd_member_folder.cpp
          framework/confirmation.cpp framework/redaction.cpp framework/streams.cpp cluster/backup_folder.cpp cluster/survivor_backup.cpp cluster/charter_review.cpp
          cluster/archive_command.cpp cluster/archive_place.cpp cluster/archive_restore.cpp framework/encryption.cpp
          framework/key_versions.cpp framework/time_text.cpp keys/history_command.cpp keys/undo.cpp keys/undo_plan.cpp
          keys/undo_preview.cpp keys/undo_writer.cpp keys/du.cpp framework/client_rows.cpp measuring/clients.cpp
  HOT ${hot}
  USES quorumd_health quorumd_phrases quorumd_types quorumd_metrics quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client
       quorumd_wire quorumd_http1 quorumd_tls quorumd_config quorumd_etcd_files quorumd_node_hotstuff quorumd_mirror
       quorumd_link_marks quorumd_telemetry quorumd_server quorumd_version Boost::json Boost::program_options
       absl::strings absl::time quorumd_node_state quorumd_protocol quorumd_ledger quorumd_archive)
target_link_libraries(quorumd_cli PRIVATE resolv quorumd_etcd_messages)
