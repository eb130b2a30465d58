add_subdirectory(types)
add_subdirectory(raft)
add_subdirectory(hotstuff)
add_subdirectory(storage)
