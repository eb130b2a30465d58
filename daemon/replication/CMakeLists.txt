# How a mirror or a link writes to its copy.
quorumd_library(replication SOURCES delta.cpp USES quorumd_types quorumd_kv)
