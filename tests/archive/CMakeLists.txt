# Builds test archives from recorded commands. These tests and tests/ctl use it.
add_library(archive_test_recording STATIC recording.cc)
metasrv_test_code(archive_test_recording -O0 metasrv_archive_writer metasrv_restore metasrv_io_sim sm_test_commands GTest::gtest)

metasrv_unit_tests(DEPS archive_test_recording node_test_world rapidcheck_gtest)
