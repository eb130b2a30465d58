quorumd_test(ledger SOURCES batch_body_test.cpp book_test.cpp charter_test.cpp handover_test.cpp succession_test.cpp
  USES quorumd_ledger)
