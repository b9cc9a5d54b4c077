# An import into memory and its export, for these tests and for fuzz/.
add_library(metasrv_backup_directory STATIC directory.cc)
target_include_directories(metasrv_backup_directory PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_backup_directory PUBLIC metasrv_backup PRIVATE metasrv_warnings)

metasrv_test(
  NAME backup_test
  SOURCES document.cc error_test.cc export_test.cc import_test.cc json_test.cc limits_test.cc line_test.cc msgpack_json_test.cc
          normalisation_test.cc
          real_file_test.cc recluster_test.cc replay_test.cc request_json_test.cc upstream_test.cc verify_test.cc
  READS_SOURCES document.cc
  DEPS metasrv_backup_directory metasrv_upstream_writer nlohmann_json::nlohmann_json)
metasrv_test(
  NAME backup_property_test OPTIMIZED
  SOURCES document.cc history_test.cc old_document.cc random_records.cc round_trip_test.cc upstream_property_test.cc
          ../sm/random_commands.cc
  READS_SOURCES document.cc
  DEPS metasrv_backup_directory metasrv_upstream_writer nlohmann_json::nlohmann_json rapidcheck rapidcheck_gtest)
# Small cases, so many of them.
set_tests_properties(backup_property_test PROPERTIES ENVIRONMENT "RC_PARAMS=max_success=1000")
