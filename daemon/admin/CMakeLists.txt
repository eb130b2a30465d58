quorumd_library(admin SOURCES admin_socket.cpp USES quorumd_kv quorumd_coro)
