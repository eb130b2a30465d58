# Links between a site and its centre.
quorumd_library(link
  SOURCES cluster_end.cpp follower.cpp lineage.cpp links.cpp mode_key.cpp mode_rule.cpp replica.cpp reporter.cpp
          shorter_values.cpp source.cpp survey.cpp transfer.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_wire quorumd_client quorumd_replication quorumd_marks
       quorumd_protocol)
find_package(absl REQUIRED)
quorumd_links(link absl::strings)
