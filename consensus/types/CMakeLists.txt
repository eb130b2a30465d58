find_package(absl REQUIRED)
find_package(Boost 1.81 REQUIRED)
quorumd_library(types SOURCES base64.cpp chunk.cpp configuration.cpp crc32c.cpp entry.cpp hex.cpp)
quorumd_links(types absl::strings Boost::headers)
