metasrv_unit_tests(DEPS metasrv_bench GTest::gmock)
