metasrv_unit_tests(SOURCES host_name.cc test_server.cc SHARDS 2
                   DEPS metasrv_server metasrv_logging metasrv_io_real_rocks metasrv_grpc httplib::httplib rapidcheck rapidcheck_gtest)
