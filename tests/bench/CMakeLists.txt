metasrv_unit_tests(DEPS metasrv_loadgen GTest::gmock)
