# Real processes, started and ended by Python's unittest.
if(TARGET databend-meta AND TARGET databend-metactl)
  find_program(PYTHON3 NAMES python3 REQUIRED)
  foreach(name bulk ports probes lifecycle names archiver backup backup_guards restore archive_commands archive_guide history verify space reclaim kill cluster bench hand_over members identity scale starts expiry released watch lua control process configuration tls access outgoing unreadable upstream tenant page top usage monitoring mistakes memory smoke simulator_page)
    add_test(NAME e2e_${name} COMMAND ${PYTHON3} ${name}_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(e2e_${name} PROPERTIES LABELS e2e TIMEOUT 900
                         ENVIRONMENT "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>;PYTHONDONTWRITEBYTECODE=1")
  endforeach()
endif()

if(TARGET databend-meta AND TARGET databend-metactl)
  add_test(NAME e2e_snapshot COMMAND ${PYTHON3} snapshot_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(e2e_snapshot PROPERTIES LABELS e2e TIMEOUT 900
                       ENVIRONMENT "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>;PYTHONDONTWRITEBYTECODE=1")
endif()

if(TARGET databend-meta AND TARGET databend-metabench)
  add_test(NAME e2e_databend_bench COMMAND ${PYTHON3} databend_bench_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(e2e_databend_bench PROPERTIES LABELS e2e TIMEOUT 900
                       ENVIRONMENT "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>;PYTHONDONTWRITEBYTECODE=1")
endif()

add_library(fault_shim MODULE fault_shim.cc)
target_link_libraries(fault_shim PRIVATE metasrv_warnings ${CMAKE_DL_LIBS})
add_test(NAME e2e_system_errors COMMAND ${PYTHON3} system_errors_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set(environment "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>" "METASRV_FAULT_SHIM=$<TARGET_FILE:fault_shim>" PYTHONDONTWRITEBYTECODE=1)
set_tests_properties(e2e_system_errors PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT "${environment}")
add_test(NAME e2e_state_errors COMMAND ${PYTHON3} state_errors_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_state_errors PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT "${environment}")

# Exits with 77 if there is no S3 server.
add_test(NAME e2e_object_store COMMAND ${PYTHON3} object_store_test.py $<TARGET_FILE:io_object_store_test>
         WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_object_store PROPERTIES LABELS e2e TIMEOUT 900 SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")

# One test for each story, so that they wait in parallel. InS3 exits with status 77 if there is no S3 server.
foreach(story InDirectory InS3 RolledBack)
  string(REGEX REPLACE "([A-Z])" "_\\1" name "e2e_archive${story}")
  string(TOLOWER "${name}" name)
  add_test(NAME ${name} COMMAND ${PYTHON3} archive_test.py ${story} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(${name} PROPERTIES LABELS e2e TIMEOUT 900 SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")
endforeach()

# The Helm chart. Exits with status 77 without helm; the pods also without the right to make namespaces.
add_test(NAME e2e_chart COMMAND ${PYTHON3} chart_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_chart PROPERTIES LABELS e2e TIMEOUT 900 SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")
foreach(story Closed Migration Single)
  string(TOLOWER "e2e_chart_${story}" name)
  add_test(NAME ${name} COMMAND ${PYTHON3} chart_pods_test.py ${story} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(${name} PROPERTIES LABELS e2e TIMEOUT 900 SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")
endforeach()

# What is installed and packed.
if(TARGET databend-meta AND TARGET databend-metactl)
  set(environment "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>" "PYTHONDONTWRITEBYTECODE=1"
                  "METASRV_BUILD=${PROJECT_BINARY_DIR}" "METASRV_CMAKE=${CMAKE_COMMAND}")
  foreach(name packaging guides deb image)
    add_test(NAME e2e_${name} COMMAND ${PYTHON3} ${name}_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(e2e_${name} PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT "${environment}")
  endforeach()
  set_tests_properties(e2e_image PROPERTIES SKIP_RETURN_CODE 77)  # if it may not create namespaces
  # The longest tests start first. e2e_packaging compiles the static libraries on all cores, and e2e_guides needs them too.
  set_tests_properties(e2e_packaging PROPERTIES COST 300 PROCESSORS 2)
  set_tests_properties(e2e_starts e2e_lifecycle PROPERTIES COST 150)
endif()
