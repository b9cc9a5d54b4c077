# An import into memory and its export, for these tests and for fuzz/.
add_library(metasrv_backup_directory STATIC directory.cc)
target_include_directories(metasrv_backup_directory PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_backup_directory PUBLIC metasrv_backup PRIVATE metasrv_warnings)

metasrv_unit_tests(SOURCES document.cc
                   OPTIMIZED history_test.cc old_document.cc random_records.cc round_trip_test.cc upstream_property_test.cc
                   DEPS metasrv_backup_directory metasrv_sim_upstream sm_test_commands nlohmann_json::nlohmann_json rapidcheck_gtest
                   CASES 1000)
