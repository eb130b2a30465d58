# A lock that guards processes.
quorumd_library(guard SOURCES claim.cpp command_guard.cpp exec_list.cpp guarded_command.cpp
  USES quorumd_client quorumd_coro quorumd_kv quorumd_types)
