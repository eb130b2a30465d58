quorumd_test(types SOURCES configuration_test.cpp crc32c_test.cpp encodings_test.cpp entry_test.cpp little_endian_test.cpp spare_list_test.cpp USES quorumd_types)
