# The format of receipts (docs/reference/receipt-format.md). Members write it, and anybody can verify it.
find_package(absl REQUIRED)
quorumd_library(receipt
  SOURCES document.cpp json_form.cpp statement.cpp verify.cpp
  USES quorumd_hotstuff quorumd_kv quorumd_kv_codec quorumd_ledger quorumd_tls quorumd_types)
quorumd_links(receipt absl::strings)
if(PROJECT_IS_TOP_LEVEL) # the client library compiles its own copy
  find_package(Boost 1.81 REQUIRED COMPONENTS json)
  quorumd_links(receipt Boost::json)
endif()
