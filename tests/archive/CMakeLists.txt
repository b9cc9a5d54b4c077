metasrv_test(
  NAME archive_test
  SOURCES catalog_test.cc format_test.cc names_test.cc object_test.cc recording.cc replay_test.cc retention_test.cc
          survey_test.cc ../sm/random_commands.cc
  READS_SOURCES format_test.cc
  DEPS metasrv_archiver metasrv_io_sim rapidcheck rapidcheck_gtest)
