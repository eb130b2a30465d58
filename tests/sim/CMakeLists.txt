# The simulator: real nodes on virtual time, where one seed decides everything.
quorumd_library(sim_world
  SOURCES seeds.cpp words.cpp coverage.cpp scheduler.cpp fiber.cpp sim_worker.cpp sim_network.cpp connection.cpp timing/weather.cpp checkers/history.cpp checkers/model.cpp
          checkers/linearizability.cpp checkers/cluster_checkers.cpp checkers/change_history.cpp
          checkers/watch_checker.cpp checkers/list_checker.cpp checkers/lease_checker.cpp checkers/service_checker.cpp checkers/members_checker.cpp checkers/rights_checker.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_model)

# Clients of etcd's API for a node's client port.
find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
quorumd_library(sim_etcd
  SOURCES etcd/api.cpp etcd/line.cpp etcd/grpc_line.cpp etcd/json_line.cpp
  USES quorumd_sim_world quorumd_types quorumd_coro quorumd_kv)
quorumd_links(sim_etcd quorumd_etcd_messages PkgConfig::NGHTTP2)

# Clusters, their faults, and the checks of their protocols.
quorumd_library(sim_nodes
  SOURCES disk_trials.cpp log_damage.cpp sim_files.cpp sim_disk.cpp process.cpp machine.cpp cluster.cpp committed_changes.cpp edited_file.cpp
          plan.cpp axes.cpp surroundings.cpp nemesis.cpp added_cluster.cpp member_changes.cpp client_host.cpp snapshot_lender.cpp keyspaces/group_checker.cpp
          raft/raft_checker.cpp raft/raft_member.cpp raft/durable_log.cpp raft/promise_checker.cpp
          hotstuff/agreement_checker.cpp hotstuff/false_batches.cpp
          hotstuff/false_snapshots.cpp hotstuff/hotstuff_checker.cpp hotstuff/hotstuff_plan.cpp hotstuff/liar.cpp
          hotstuff/rogue_leader.cpp hotstuff/survivor_checker.cpp hotstuff/tapped_network.cpp hotstuff/vote_checker.cpp
  USES quorumd_sim_world quorumd_types quorumd_coro quorumd_raft quorumd_storage quorumd_kv quorumd_kv_codec quorumd_client quorumd_api
       quorumd_wire quorumd_node quorumd_memory_files quorumd_link quorumd_hotstuff quorumd_ledger quorumd_node_hotstuff quorumd_server)

quorumd_library(sim_clients
  SOURCES commands.cpp clients.cpp client_sessions.cpp port_clients.cpp load.cpp values.cpp renewals.cpp lease_cycles.cpp watchers.cpp
          etcd/dialer.cpp etcd/callers.cpp etcd/informers.cpp etcd/text_client.cpp strangers.cpp tenants.cpp drills.cpp
          timing/cluster_weather.cpp timing/steady_writer.cpp timing/timing_drills.cpp keyspaces/keyspace_history.cpp
          keyspaces/keyspace_load.cpp keyspaces/keyspace_operator.cpp keyspaces/keyspace_user.cpp keyspaces/stream_watcher.cpp
  USES quorumd_sim_nodes quorumd_sim_etcd quorumd_every_call)

# Locks, maintenance calls, routes, unread answers, and a member with other settings.
quorumd_library(sim_usage
  SOURCES usage/channel.cpp usage/inspector.cpp usage/lock_contenders.cpp usage/other_settings.cpp usage/proven_streams.cpp
          usage/route_settings.cpp usage/routed_tenants.cpp usage/stalled_reader.cpp usage/tenant_life.cpp
  USES quorumd_sim_clients quorumd_telemetry quorumd_tls)

# A tenant that moves to another cluster and back, with the real replicator.
quorumd_library(sim_standby
  SOURCES standby/command_process.cpp standby/move_operator.cpp standby/moving_client.cpp standby/tenant_move.cpp
  USES quorumd_sim_usage quorumd_standby)
quorumd_links(sim_standby quorumd_etcd_messages)

# Whole runs, and the searches among them.
quorumd_library(sim_cluster
  SOURCES mutants.cpp overrides.cpp run.cpp children.cpp sweep.cpp corpus.cpp guided.cpp shrink.cpp explain.cpp arguments.cpp
          features.cpp archives.cpp backups.cpp operator_acts.cpp quota_filler.cpp lasting/degradation.cpp lasting/probes.cpp lasting/work_meter.cpp
          hotstuff/attrition.cpp hotstuff/auditor.cpp hotstuff/charter_change.cpp
          sites/copy_checker.cpp sites/location.cpp sites/lost_history.cpp sites/site_clients.cpp sites/sites.cpp
  USES quorumd_sim_clients quorumd_sim_usage quorumd_sim_standby quorumd_bug_names quorumd_cli quorumd_receipt)
if(NOT QUORUMD_SANITIZE) # sanitizers must keep their own allocator
  find_library(TCMALLOC_DEBUG tcmalloc_minimal_debug REQUIRED)
  target_compile_definitions(quorumd_sim_runs_bundle PRIVATE QUORUMD_OTHER_ALLOCATOR="${TCMALLOC_DEBUG}")
endif()

quorumd_test(sim
  SOURCES checkers/linearizability_test.cpp checkers/cluster_checkers_test.cpp checkers/watch_checker_test.cpp checkers/list_checker_test.cpp
          checkers/lease_checker_test.cpp checkers/service_checker_test.cpp checkers/members_checker_test.cpp crossing_dials_test.cpp
          network_test.cpp etcd/line_test.cpp checkers/promotion_checker_test.cpp checkers/patience_checker_test.cpp timing/weather_test.cpp
  USES quorumd_health quorumd_sim_world quorumd_sim_etcd quorumd_client)

# These move hundreds of megabytes, which takes ten minutes under a sanitizer.
quorumd_test(sim_snapshots
  SOURCES snapshots_test.cpp known_blocks_test.cpp delegated_test.cpp small_volume_test.cpp
  USES quorumd_sim_cluster
  LABELS heavy long
  TIMEOUT 1200)

quorumd_test(sim_members
  SOURCES corrupt_test.cpp lent_entries_test.cpp members_test.cpp status_test.cpp narrow_test.cpp jobs_test.cpp edited_file_test.cpp hand_over_test.cpp
          long_line_test.cpp first_settings_test.cpp busy_test.cpp
  USES quorumd_sim_cluster
  TIMEOUT 300)

# The sweep covers the same code under a sanitizer.
quorumd_test(sim_rights SOURCES rights_by_state_test.cpp usage/routes_test.cpp USES quorumd_sim_cluster UNSANITIZED)

quorumd_test(sim_steady
  SOURCES steady_test.cpp sleep_test.cpp held_up_test.cpp slow_disks_test.cpp spare_test.cpp
  USES quorumd_sim_cluster
  TIMEOUT 300)
# Four times an hour of five nodes is too slow under a sanitizer, and so is shrinking, which needs many processes.
quorumd_test(sim_hours SOURCES partial_test.cpp USES quorumd_sim_cluster LABELS long UNSANITIZED)
quorumd_test(sim_replay SOURCES replay_test.cpp guided_test.cpp USES quorumd_sim_cluster LABELS long TIMEOUT 1800 UNSANITIZED)

add_executable(quorumd_sim main.cpp)
target_link_libraries(quorumd_sim PRIVATE quorumd_sim_cluster)
quorumd_optimize(quorumd_sim warm)

# ./dev timing: figures and training for measured timeouts.
if(NOT QUORUMD_SANITIZE)
  add_executable(quorumd_timing EXCLUDE_FROM_ALL timing/main.cpp timing/trace_replay.cpp timing/training.cpp timing/weather_trial.cpp)
  target_link_libraries(quorumd_timing PRIVATE quorumd_sim_cluster)
  quorumd_optimize(quorumd_timing warm)
  add_dependencies(long_tests quorumd_timing)
  add_test(NAME sim/timing-calm COMMAND quorumd_timing calm 100)
  add_test(NAME sim/timing-bursts COMMAND quorumd_timing bursts)
  add_test(NAME sim/timing-table COMMAND quorumd_timing check)
  set_tests_properties(sim/timing-calm sim/timing-bursts sim/timing-table PROPERTIES LABELS "sim;long" TIMEOUT 600)
endif()

# ./dev sim runs the tests that are omitted here, and longer sweeps.
include(ProcessorCount)
ProcessorCount(processors)
if(QUORUMD_SANITIZE)
  add_test(NAME sim/sweep COMMAND quorumd_sim --seeds 1..20)
else()
  add_test(NAME sim/sweep COMMAND quorumd_sim --seeds 1..3300)
  add_test(NAME sim/short-sweep COMMAND quorumd_sim --seeds 1..30)
  add_test(NAME sim/short-hotstuff COMMAND quorumd_sim --hotstuff --seeds 31..100)
  add_test(NAME sim/short-sites COMMAND quorumd_sim --sites --seeds 31..100)
  add_test(NAME sim/short-standby COMMAND quorumd_sim --with standby --seeds 31..200)
  set_tests_properties(sim/short-sweep sim/short-hotstuff sim/short-sites sim/short-standby
                       PROPERTIES TIMEOUT 900 LABELS part PROCESSORS ${processors})
  add_test(NAME sim/determinism COMMAND quorumd_sim --seeds 1001..1020 --twice)
  set_tests_properties(sim/determinism PROPERTIES TIMEOUT 3600 LABELS "sim;long" PROCESSORS ${processors})
endif()
add_test(NAME sim/minutes COMMAND quorumd_sim --minutes 0.02 --from 7)
set_tests_properties(sim/minutes PROPERTIES LABELS sim PASS_REGULAR_EXPRESSION "seeds from 7.*seeds an hour")
# A sweep uses all processors, so no other test may run at the same time.
set_tests_properties(sim/sweep PROPERTIES TIMEOUT 5400 LABELS "sim;long" PROCESSORS ${processors})
