quorumd_test(daemon/receipt SOURCES receipt_test.cpp USES quorumd_receipt)
