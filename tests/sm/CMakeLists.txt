# Reads and prints the notation of the worked examples.
add_library(sm_test_notation STATIC notation_parse.cc notation_print.cc state_rows.cc)
target_link_libraries(sm_test_notation PUBLIC metasrv_model metasrv_sm PRIVATE metasrv_warnings)
target_compile_options(sm_test_notation PRIVATE -O0)

metasrv_test(NAME sm_table_test SOURCES table_test.cc example.cc READS_SOURCES example.cc DEPS sm_test_notation)
metasrv_test(NAME sm_machine_test SOURCES machine_test.cc DEPS sm_test_notation)
metasrv_test(NAME sm_later_operations_test SOURCES later_operations_test.cc DEPS sm_test_notation)
metasrv_test(NAME sm_dedup_test SOURCES dedup_test.cc DEPS sm_test_notation)
metasrv_test(NAME sm_reply_room_test SOURCES reply_room_test.cc DEPS sm_test_notation)
metasrv_test(NAME sm_state_hash_test SOURCES state_hash_test.cc DEPS sm_test_notation)
metasrv_test(NAME sm_read_test SOURCES read_test.cc DEPS sm_test_notation)
metasrv_test(NAME sm_txn_convert_test SOURCES txn_convert_test.cc DEPS metasrv_sm)
metasrv_test(NAME sm_validate_test SOURCES validate_test.cc growth_test.cc DEPS metasrv_sm)
metasrv_test(NAME sm_store_test SOURCES store_test.cc DEPS metasrv_sm rapidcheck rapidcheck_gtest)
metasrv_test(NAME sm_machine_property_test OPTIMIZED
             SOURCES machine_property_test.cc random_commands.cc
             DEPS sm_test_notation rapidcheck rapidcheck_gtest)
metasrv_test(NAME sm_stores_property_test OPTIMIZED
             SOURCES stores_property_test.cc random_commands.cc
             DEPS sm_test_notation metasrv_io_real rapidcheck)
# Small cases, so many of them.
set_tests_properties(sm_store_test sm_machine_property_test sm_stores_property_test PROPERTIES ENVIRONMENT "RC_PARAMS=max_success=1000")
