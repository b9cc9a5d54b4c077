# Real processes, started and ended by Python's unittest.
add_library(fault_shim MODULE fault_shim.cc)
target_link_libraries(fault_shim PRIVATE metasrv_warnings ${CMAKE_DL_LIBS})
set(helpers databend-metabench fault_shim upstream-files)

metasrv_python_tests(GROUP quick NAMES cluster restore smoke)

metasrv_python_tests(GROUP gate NEEDS ${helpers} NAMES
  access admin_client admin_tokens archive_commands backup backup_guards bad_requests client_errors control expiry hand_over identity least_privilege lua manual
  members probes process released released_archives restored_seqs scale settings snapshot stored_cascades tenant tls tls_policy upstream verify version watch)

metasrv_python_tests(GROUP end-to-end NEEDS ${helpers} NAMES
  advice alerts archive_upkeep archiver balancer bench buffers bulk configuration defaults endpoints everyday findings first_start history
  intermediate_ca kill lifecycle lineage memory
  mistakes monitoring names operator_scripts outgoing overload page ports reclaim routine space starts state_errors system_errors terminal tool_limits top unreadable usage)
metasrv_python_tests(GROUP end-to-end NEEDS databend-metabench query-nodes NAMES databend_bench)
metasrv_python_tests(GROUP end-to-end NEEDS metasim NAMES simulator_page)
metasrv_python_stories(e2e_archive archive_test.py STORIES InDirectory RolledBack GROUP end-to-end)
metasrv_python_stories(e2e_damage damage_test.py STORIES Follower Leader WithOneOtherNodeDown OnAllNodes Single GROUP end-to-end)

metasrv_python_stories(e2e_archive archive_test.py STORIES InS3 InSeaweed GROUP s3)
metasrv_python_tests(GROUP s3 NAMES minio)
metasrv_python_test(e2e_object_store object_store_test.py GROUP s3 ARGUMENTS $<TARGET_FILE:io_test> NEEDS io_test)

metasrv_python_tests(GROUP packages NEEDS databend-metabench NAMES deb guides image packaging)
# Both link the static programs.
set_property(TEST e2e_packaging e2e_guides APPEND PROPERTY REQUIRED_FILES $<TARGET_OBJECTS:metasrv_static_names>)
