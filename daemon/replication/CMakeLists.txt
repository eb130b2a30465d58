# The engine that keeps a copy, for mirrors, links and standbys.
quorumd_library(replication SOURCES delta.cpp USES quorumd_types quorumd_kv)
add_subdirectory(link)
add_subdirectory(mirror)
add_subdirectory(standby)
