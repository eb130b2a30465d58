# Changes of the members and of the leader.
quorumd_library(node_administration
  SOURCES feature_levels.cpp group_members.cpp incarnation_recorder.cpp member_admin.cpp member_priorities.cpp member_refusals.cpp member_relay.cpp member_tracker.cpp member_traits.cpp
          leader_gathering.cpp succession.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_kv quorumd_client quorumd_wire
       quorumd_node_members quorumd_node_requests quorumd_node_state)
