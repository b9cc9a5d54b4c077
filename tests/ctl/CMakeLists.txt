metasrv_test(NAME ctl_test
             SOURCES archive_stores_test.cc backup_crash_test.cc backup_file_test.cc command_line_test.cc log_text_test.cc lua_test.cc print_test.cc status_findings_test.cc tenant_filter_test.cc time_input_test.cc value_text_test.cc
             DEPS metasrv_ctl metasrv_io_posix metasrv_io_sim GTest::gmock)
metasrv_test(NAME ctl_history_test SOURCES history_test.cc ../archive/recording.cc ../sm/random_commands.cc
             DEPS metasrv_ctl metasrv_io_posix metasrv_io_sim metasrv_model GTest::gmock rapidcheck rapidcheck_gtest)
