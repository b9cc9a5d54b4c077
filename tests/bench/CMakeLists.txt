metasrv_test(NAME bench_test SOURCES catalog_test.cc command_line_test.cc histogram_test.cc schedule_test.cc workload_test.cc
             DEPS metasrv_bench GTest::gmock)
