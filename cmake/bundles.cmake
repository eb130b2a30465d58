# The libraries that are compiled together, and how much each bundle is optimized (cmake/quorumd.cmake). A change of one
# source compiles its whole bundle.

# The client library consists of these three.
quorumd_bundle(base hot types coro raft hotstuff wire tls)
quorumd_bundle(store hot slabs kv kv_codec protocol ledger receipt client)
quorumd_bundle(library warm library)

quorumd_bundle(storage hot storage uri http1 http2 config_hot phrases)
quorumd_bundle(state hot node_common node_state node_keyspace)
quorumd_bundle(ordering hot node_group node_raft node_hotstuff node_control node)
quorumd_bundle(api hot api)
quorumd_bundle(cli_hot hot cli_hot)
quorumd_bundle(copies warm archive etcd_files replication link mirror standby undo)
quorumd_bundle(settings warm config health marks)
quorumd_bundle(server warm telemetry profile server takeover guard)
quorumd_bundle(cli warm cli)
quorumd_bundle(version warm version) # changes with every commit

# The libraries of the tests.
quorumd_bundle(bug_names warm bug_names) # every test program links it
quorumd_bundle(support warm memory_files named_network packed_frame model)
quorumd_bundle(samples warm samples raw_client)
quorumd_bundle(calls warm every_call chartered_store)
quorumd_bundle(bare_cores warm bare_cores)
quorumd_bundle(sim_world warm sim_world sim_etcd)
quorumd_bundle(sim_nodes warm sim_nodes sim_clients)
quorumd_bundle(sim_runs warm sim_usage sim_standby sim_cluster)

# Only programs with doctest can link these.
quorumd_bundle(raft_world warm raft_world model_trace model_explore)
quorumd_bundle(rig warm node_rig grpc_client)
quorumd_bundle(harness warm cluster_harness)
