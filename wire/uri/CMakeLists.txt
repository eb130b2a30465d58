# URLs and percent-encoding. The client library must not use this, because it needs no library of Boost at run time.
find_package(Boost 1.81 REQUIRED COMPONENTS url)
quorumd_library(uri SOURCES uri.cpp)
quorumd_links(uri Boost::url)
