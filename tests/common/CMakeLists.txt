metasrv_test(NAME common_crc32c_test NO_THREADS SOURCES crc32c_test.cc DEPS metasrv_common)
