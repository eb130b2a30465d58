find_package(Boost 1.81 REQUIRED)
quorumd_library(slabs SOURCES page_heap.cpp USES quorumd_types Boost::headers)
