# The replicated state of a HotStuff cluster beside its store: the charter, the log's time, and the epochs.
quorumd_library(ledger
  SOURCES annex.cpp batch_body.cpp book.cpp charter.cpp handover.cpp holdings.cpp lineage.cpp succession.cpp usage.cpp
  USES quorumd_types quorumd_hotstuff quorumd_kv quorumd_kv_codec)
