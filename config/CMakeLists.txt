# The targets of this folder.
find_package(Boost 1.81 REQUIRED)
find_package(absl REQUIRED)
find_package(yaml-cpp REQUIRED)
quorumd_library(config
  SOURCES address.cpp assign.cpp client_contexts.cpp config.cpp describe.cpp identity.cpp parse.cpp table.cpp validate.cpp values.cpp
          utf8.cpp variables.cpp yaml_tree.cpp etcd_flags.cpp etcd_settings.cpp
          etcd_addresses.cpp etcd_security.cpp etcd_translation.cpp etcd_words.cpp host_limits.cpp
  HOT utf8.cpp
  USES quorumd_types quorumd_coro quorumd_uri Boost::headers yaml-cpp)
quorumd_links(config absl::strings absl::time)
add_subdirectory(phrases)
