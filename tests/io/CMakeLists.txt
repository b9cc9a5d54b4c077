# Contract suites: the same tests on the real and on the simulated implementation of each I/O interface.
add_library(metasrv_lying_fs STATIC "${PROJECT_SOURCE_DIR}/tests/support/lying_fs.cc")
target_include_directories(metasrv_lying_fs PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_lying_fs PUBLIC metasrv_common RocksDB::rocksdb-shared PRIVATE metasrv_warnings)

add_library(metasrv_faulty_files STATIC "${PROJECT_SOURCE_DIR}/tests/support/faulty_files.cc")
target_include_directories(metasrv_faulty_files PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_faulty_files PUBLIC metasrv_io_sim PRIVATE metasrv_warnings)

add_library(metasrv_old_log_writer STATIC "${PROJECT_SOURCE_DIR}/tests/support/old_log_writer.cc")
target_include_directories(metasrv_old_log_writer PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_old_log_writer PUBLIC metasrv_io_real PRIVATE metasrv_warnings)

metasrv_test(NAME io_file_system_test SOURCES file_system_test.cc worker_test.cc thread_aside_test.cc
             DEPS metasrv_io_posix metasrv_io_sim)
metasrv_test(NAME io_log_store_test SOURCES log_store_test.cc segment_log_world.cc sim_log_world.cc
             DEPS metasrv_io_real metasrv_io_sim metasrv_faulty_files)
metasrv_test(NAME io_state_store_test SOURCES state_store_test.cc rocks_state_world.cc shuffled_state_world.cc sim_state_world.cc
             DEPS metasrv_io_real metasrv_io_sim metasrv_lying_fs)
metasrv_test(NAME io_state_engine_test SOURCES state_engine_test.cc DEPS metasrv_io_real metasrv_io_sim metasrv_lying_fs)
metasrv_test(NAME io_event_loop_test SOURCES event_loop_test.cc busy_poll_test.cc loop_watchdog_test.cc epoll_loop_world.cc sim_loop_world.cc
             DEPS metasrv_io_posix metasrv_io_sim)
metasrv_test(NAME io_transport_test SOURCES transport_test.cc peer_transport_world.cc sim_transport_world.cc
             DEPS metasrv_rpc metasrv_io_posix metasrv_io_sim metasrv_server)
metasrv_test(NAME io_stream_test SOURCES stream_test.cc socket_dialer_test.cc socket_stream_world.cc sim_stream_world.cc
             DEPS metasrv_io_posix metasrv_io_sim metasrv_server)
metasrv_test(NAME io_object_store_test SOURCES object_store_contract.cc object_store_test.cc directory_store_test.cc sim_bucket_test.cc
                     s3_server_test.cc
             DEPS metasrv_io_objects metasrv_io_posix metasrv_io_sim)

# What is particular to the real implementations.
metasrv_test(NAME io_s3_test SOURCES object_url_test.cc s3_client_test.cc
             DEPS metasrv_io_objects metasrv_io_posix metasrv_io_sim httplib::httplib)
metasrv_test(NAME io_tls_test NO_THREADS SOURCES tls_test.cc DEPS metasrv_io_posix)
metasrv_test(NAME io_segment_log_test SOURCES segment_log_test.cc segment_log_purge_test.cc
             DEPS metasrv_io_real metasrv_faulty_files)
metasrv_test(NAME io_raft_log_kill_test SOURCES raft_log_kill_test.cc DEPS metasrv_io_real)
add_executable(log_crash_writer log_crash_writer.cc)
target_include_directories(log_crash_writer PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(log_crash_writer PRIVATE metasrv_warnings metasrv_io_real)
target_compile_definitions(io_raft_log_kill_test PRIVATE METASRV_LOG_CRASH_WRITER="$<TARGET_FILE:log_crash_writer>")
add_dependencies(io_raft_log_kill_test log_crash_writer)
metasrv_test(NAME io_rocks_state_crash_test SOURCES rocks_state_crash_test.cc DEPS metasrv_io_real metasrv_lying_fs)
metasrv_test(NAME io_rocks_state_reads_test SOURCES rocks_state_reads_test.cc DEPS metasrv_io_real metasrv_lying_fs)
metasrv_test(NAME io_rocks_state_space_test SOURCES rocks_state_space_test.cc compaction_plan_test.cc
             DEPS metasrv_io_real metasrv_lying_fs)
metasrv_test(NAME io_import_crash_test SOURCES import_crash_test.cc DEPS metasrv_backup metasrv_io_real metasrv_lying_fs metasrv_faulty_files)
metasrv_test(NAME io_data_dir_test NO_THREADS SOURCES data_dir_test.cc data_dir_sim_test.cc DEPS metasrv_io_real metasrv_faulty_files)
metasrv_test(NAME io_snapshot_mark_test NO_THREADS SOURCES snapshot_mark_test.cc DEPS metasrv_io_real)
metasrv_test(NAME io_row_table_test SOURCES row_table_test.cc DEPS metasrv_io_real)
metasrv_test(NAME io_old_log_codec_test NO_THREADS SOURCES old_log_codec_test.cc
             DEPS metasrv_old_log_writer rapidcheck rapidcheck_gtest)
metasrv_test(NAME io_old_log_test SOURCES old_log_test.cc DEPS metasrv_old_log_writer metasrv_faulty_files)

# A measurement, not a test.
add_executable(apply_rate EXCLUDE_FROM_ALL apply_rate.cc)
target_include_directories(apply_rate PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(apply_rate PRIVATE metasrv_warnings metasrv_io_real)
