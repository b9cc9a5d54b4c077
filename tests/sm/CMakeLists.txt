# Random commands, also for the tests of backups and archives.
add_library(sm_test_commands STATIC random_commands.cc)
metasrv_test_code(sm_test_commands -O1 metasrv_sm rapidcheck)

metasrv_unit_tests(SOURCES example.cc notation_parse.cc notation_print.cc state_rows.cc
                   OPTIMIZED machine_property_test.cc stores_property_test.cc
                   DEPS sm_test_commands metasrv_sim_model metasrv_io_real_rocks rapidcheck_gtest SHARDS 3 CASES 1000)
