# Real processes, started and ended by Python's unittest.
if(TARGET databend-meta AND TARGET databend-metactl)
  find_program(PYTHON3 NAMES python3 REQUIRED)
  foreach(name bulk ports probes lifecycle names backup restore verify space reclaim kill cluster bench hand_over members identity scale starts expiry released watch lua control process configuration tls access outgoing unreadable upstream tenant page usage monitoring mistakes memory simulator_page)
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

# What is installed and packed.
if(TARGET databend-meta AND TARGET databend-metactl)
  set(environment "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>" "PYTHONDONTWRITEBYTECODE=1"
                  "METASRV_BUILD=${PROJECT_BINARY_DIR}" "METASRV_CMAKE=${CMAKE_COMMAND}")
  foreach(name packaging guides deb)
    add_test(NAME e2e_${name} COMMAND ${PYTHON3} ${name}_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(e2e_${name} PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT "${environment}")
  endforeach()
endif()
