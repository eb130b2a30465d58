# The server side of HTTP/1.1, without I/O.
quorumd_library(http1 SOURCES server.cpp USES quorumd_types quorumd_wire)
