# The control plane: everything that a member does once, for all its groups.
quorumd_library(node_control
  SOURCES certificate_claims.cpp control_plane.cpp group_agent.cpp group_observer.cpp group_router.cpp group_set.cpp
          leaders/leader_gathering.cpp leaders/leader_placement.cpp leaders/member_priorities.cpp
          members/group_members.cpp members/joining.cpp members/member_admin.cpp members/member_memory.cpp members/member_refusals.cpp
          members/member_relay.cpp members/member_requests.cpp members/member_traits.cpp members/membership_guard.cpp
          peer_streams.cpp peer_switch.cpp
  USES quorumd_health quorumd_phrases quorumd_coro quorumd_kv_codec quorumd_node_common quorumd_node_group quorumd_node_hotstuff quorumd_node_keyspace
       quorumd_node_raft quorumd_node_state quorumd_protocol quorumd_raft quorumd_storage quorumd_types quorumd_wire)
