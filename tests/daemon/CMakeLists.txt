# The targets of this folder.
add_subdirectory(kv)
add_subdirectory(client)
add_subdirectory(node)
add_subdirectory(fixture)
add_subdirectory(api)
add_subdirectory(cli)
add_subdirectory(server)
add_subdirectory(etcd_files)
