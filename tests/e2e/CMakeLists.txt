# Real processes, started and ended by Python's unittest. A file that is not named here belongs to the full tier.
foreach(name smoke cluster restore)
  metasrv_python_test(e2e_${name} ${name}_test.py QUICK)
endforeach()

add_library(fault_shim MODULE fault_shim.cc)
target_link_libraries(fault_shim PRIVATE metasrv_warnings ${CMAKE_DL_LIBS})

metasrv_python_test(e2e_databend_bench databend_bench_test.py NEEDS databend-metabench query-nodes)
metasrv_python_test(e2e_object_store object_store_test.py ARGUMENTS $<TARGET_FILE:io_test> NEEDS io_test)
metasrv_python_test(e2e_simulator_page simulator_page_test.py NEEDS metasim)

# One test for each story, so that they wait in parallel.
foreach(story InDirectory InS3 InSeaweed RolledBack)
  string(REGEX REPLACE "([A-Z])" "_\\1" name "e2e_archive${story}")
  string(TOLOWER "${name}" name)
  metasrv_python_test(${name} archive_test.py ARGUMENTS ${story} NEEDS databend-metabench)
endforeach()
foreach(story Follower Leader Single)
  string(TOLOWER "e2e_damage_${story}" name)
  metasrv_python_test(${name} damage_test.py ARGUMENTS ${story})
endforeach()

metasrv_other_python_tests(NEEDS databend-metabench fault_shim upstream-files)

# Both link the static programs.
set_property(TEST e2e_packaging e2e_guides APPEND PROPERTY REQUIRED_FILES $<TARGET_OBJECTS:metasrv_static_names>)
# The longest tests start first. e2e_packaging compiles the static libraries on all cores, and e2e_guides needs them too.
set_tests_properties(e2e_packaging PROPERTIES COST 300 PROCESSORS 2)
set_tests_properties(e2e_starts e2e_lifecycle PROPERTIES COST 150)
