metasrv_test(NAME server_access_test SOURCES access_test.cc logins_test.cc security_config_test.cc
             DEPS metasrv_server metasrv_rpc metasrv_io_posix)
metasrv_test(NAME server_config_test NO_THREADS SOURCES config_test.cc config_sources_test.cc config_values_test.cc archive_settings_test.cc
             DEPS metasrv_server)
metasrv_test(NAME server_input_test NO_THREADS SOURCES input_test.cc memory_budget_test.cc DEPS metasrv_server)
metasrv_test(NAME server_log_test SOURCES log_test.cc DEPS metasrv_server)
metasrv_test(NAME server_parts_test SOURCES parts_test.cc admin_test.cc overview_test.cc paced_aside_test.cc tls_files_test.cc
             archive_monitor_test.cc
             DEPS metasrv_server metasrv_io_posix)
metasrv_test(NAME server_top_test NO_THREADS SOURCES top_test.cc DEPS metasrv_server rapidcheck rapidcheck_gtest)
metasrv_test(NAME server_watch_test SOURCES watch_test.cc DEPS metasrv_server metasrv_rpc metasrv_io_posix metasrv_grpc)
metasrv_test(NAME server_service_test SOURCES service_test.cc DEPS metasrv_server metasrv_rpc metasrv_io_posix metasrv_grpc)
