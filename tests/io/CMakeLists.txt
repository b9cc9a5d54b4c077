# Contract suites: the same tests on the real and on the simulated implementation of each I/O interface.
add_library(metasrv_lying_fs STATIC "${PROJECT_SOURCE_DIR}/tests/support/lying_fs.cc")
target_include_directories(metasrv_lying_fs PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_lying_fs PUBLIC metasrv_common metasrv_rocksdb PRIVATE metasrv_warnings)

add_library(metasrv_faulty_files STATIC "${PROJECT_SOURCE_DIR}/tests/support/faulty_files.cc")
target_include_directories(metasrv_faulty_files PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_faulty_files PUBLIC metasrv_io_sim PRIVATE metasrv_warnings)

add_library(metasrv_old_log_writer STATIC "${PROJECT_SOURCE_DIR}/tests/support/old_log_writer.cc")
target_include_directories(metasrv_old_log_writer PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_old_log_writer PUBLIC metasrv_io_real_rocks PRIVATE metasrv_warnings)

add_executable(log_crash_writer log_crash_writer.cc)
metasrv_test_code(log_crash_writer -O0 metasrv_io_real_rocks)

file(GLOB worlds CONFIGURE_DEPENDS *_world.cc)
metasrv_unit_tests(SOURCES ${worlds} object_store_contract.cc SHARDS 4
                   DEPS metasrv_backup metasrv_io_real_bucket metasrv_rpc metasrv_io_real_posix metasrv_faulty_files metasrv_lying_fs
                        metasrv_old_log_writer httplib::httplib rapidcheck rapidcheck_gtest)
target_compile_definitions(io_test PRIVATE METASRV_LOG_CRASH_WRITER="$<TARGET_FILE:log_crash_writer>")
add_dependencies(io_test log_crash_writer)

# A measurement, not a test.
add_executable(apply_rate EXCLUDE_FROM_ALL apply_rate.cc)
target_include_directories(apply_rate PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(apply_rate PRIVATE metasrv_warnings metasrv_io_real_rocks)
