# Takes a prefix back to an earlier state.
quorumd_library(undo SOURCES undo_goal.cpp undo_plan.cpp undo_preview.cpp undo_writer.cpp
  USES quorumd_client quorumd_coro quorumd_kv quorumd_mirror quorumd_storage quorumd_types)
