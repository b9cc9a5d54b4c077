# Declares tests. docs/TESTING.md describes the groups, and scripts/test builds what the selected tests name in NEEDS.

# metasrv_group_label(<result> <test> <group>)
# A group is `quick`, `gate`, or a job of scripts/jobs that selects its label. Any other test would never run.
function(metasrv_group_label result test group)
  if(group MATCHES "^(quick|gate)$")
    set(${result} ${group} PARENT_SCOPE)
    return()
  endif()
  set(script "${PROJECT_SOURCE_DIR}/scripts/jobs/${group}")
  set(selections)
  if(group AND EXISTS "${script}")
    file(STRINGS "${script}" selections REGEX "^[^#]*scripts/test -L job-${group}( |$)")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${script}")
  endif()
  if(NOT selections)
    message(FATAL_ERROR "Neither the gate nor a nightly job runs the test ${test}, whose GROUP is `${group}`. "
                        "Name `quick`, `gate`, or a file NAME of scripts/jobs that runs `scripts/test -L job-NAME`.")
  endif()
  set(${result} job-${group} PARENT_SCOPE)
endfunction()

# metasrv_add_test(<name> GROUP <group> COMMAND <words>... [NEEDS <targets>...] [PROPERTIES <name> <value>...])
# One CTest test, which runs in the current source directory. Its labels are that directory's name and its group.
# A command that is a target needs that target. A quick test runs in tests/support/hermetic, so that it passes for every user.
function(metasrv_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "GROUP" "COMMAND;NEEDS;PROPERTIES")
  list(POP_FRONT ARG_COMMAND program)
  if(TARGET ${program})
    list(APPEND ARG_NEEDS ${program})
    set(program "$<TARGET_FILE:${program}>")
  endif()
  if(ARG_GROUP STREQUAL "quick")
    list(PREPEND program "${PROJECT_SOURCE_DIR}/tests/support/hermetic")
  endif()
  add_test(NAME ${name} COMMAND ${program} ${ARG_COMMAND} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  list(TRANSFORM ARG_NEEDS REPLACE ".+" "$<TARGET_FILE:\\0>")
  get_filename_component(directory "${CMAKE_CURRENT_SOURCE_DIR}" NAME)
  metasrv_group_label(group ${name} "${ARG_GROUP}")
  # The timeout only ends a test that hangs.
  set_tests_properties(${name} PROPERTIES LABELS "${directory};${group}" REQUIRED_FILES "${ARG_NEEDS}" TIMEOUT 3000 ${ARG_PROPERTIES})
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT PYTHONDONTWRITEBYTECODE=1 AWS_EC2_METADATA_DISABLED=true)
  foreach(word ${ARG_COMMAND})
    if(word MATCHES "_test\\.(py|js)$")
      metasrv_claim_test_files("${word}")
    endif()
  endforeach()
endfunction()

# metasrv_python_test(<name> <file> GROUP <group> [PYTHON <interpreter>] [ARGUMENTS <words>...] [NEEDS ...] [PROPERTIES ...])
# A unittest program that drives the real programs. It counts as skipped if it exits with status 77 or skips any case.
function(metasrv_python_test name file)
  cmake_parse_arguments(ARG "" "GROUP;PYTHON" "ARGUMENTS;NEEDS;PROPERTIES" PYTHON "${Python3_EXECUTABLE}" ${ARGN})
  metasrv_add_test(${name} GROUP ${ARG_GROUP} COMMAND "${ARG_PYTHON}" ${file} ${ARG_ARGUMENTS}
                   NEEDS databend-meta databend-metactl ${ARG_NEEDS}
                   PROPERTIES SKIP_RETURN_CODE 77 SKIP_REGULAR_EXPRESSION "\nOK .skipped=" ${ARG_PROPERTIES})
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT
               "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>" "METASRV_BUILD=${PROJECT_BINARY_DIR}" "METASRV_CMAKE=${CMAKE_COMMAND}"
               "METASRV_FAULT_SHIM=$<TARGET_FILE:fault_shim>" "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e")
endfunction()

# metasrv_python_tests(NAMES <names>... <arguments of metasrv_python_test>...): a test <directory>_<name> for each <name>_test.py.
function(metasrv_python_tests)
  cmake_parse_arguments(ARG "" "GROUP;PYTHON" "NAMES;NEEDS" PYTHON "${Python3_EXECUTABLE}" ${ARGN})
  get_filename_component(directory "${CMAKE_CURRENT_SOURCE_DIR}" NAME)
  foreach(name ${ARG_NAMES})
    metasrv_python_test(${directory}_${name} ${name}_test.py GROUP ${ARG_GROUP} PYTHON "${ARG_PYTHON}" NEEDS ${ARG_NEEDS})
  endforeach()
endfunction()

# metasrv_python_stories(<prefix> <file> STORIES <classes>... GROUP <group> [NEEDS ...])
# One test for each class of the file, so that they wait in parallel. The class InDirectory becomes <prefix>_in_directory.
function(metasrv_python_stories prefix file)
  cmake_parse_arguments(ARG "" "GROUP" "STORIES;NEEDS" ${ARGN})
  foreach(story ${ARG_STORIES})
    string(REGEX REPLACE "([A-Z])" "_\\1" name "${story}")
    string(TOLOWER "${prefix}${name}" name)
    metasrv_python_test(${name} ${file} GROUP ${ARG_GROUP} ARGUMENTS ${story} NEEDS ${ARG_NEEDS})
  endforeach()
endfunction()

# metasrv_test_code(<target> <-O0 or -O1> <dependencies>...)
# Test code is compiled without optimization, which halves its build time, unless it computes for seconds.
function(metasrv_test_code target optimization)
  target_include_directories(${target} PUBLIC "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/src")
  target_link_libraries(${target} PUBLIC ${ARGN} PRIVATE metasrv_warnings)
  target_compile_options(${target} PRIVATE ${optimization})
  target_compile_definitions(${target} PRIVATE METASRV_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endfunction()

# metasrv_unit_tests([GROUP <group>] DEPS <targets>... [SOURCES <files>...] [OPTIMIZED <files>...] [SHARDS <count>] [CASES <count>]
#                    [PROPERTIES ...])
# The GoogleTest program <directory>_test, from every *_test.cc of the current directory and the helpers in SOURCES.
# OPTIMIZED names the files that compute for seconds. CTest runs the cases in SHARDS processes.
# CASES is the number of cases of each RapidCheck property. The default group is `quick`.
function(metasrv_unit_tests)
  cmake_parse_arguments(ARG "" "GROUP;SHARDS;CASES" "DEPS;SOURCES;OPTIMIZED;PROPERTIES" GROUP quick SHARDS 1 CASES 100 ${ARGN})
  get_filename_component(directory "${CMAKE_CURRENT_SOURCE_DIR}" NAME)
  set(program ${directory}_test)
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *_test.cc)
  metasrv_claim_test_files(${sources})
  list(REMOVE_ITEM sources ${ARG_OPTIMIZED})
  add_executable(${program} ${sources} ${ARG_SOURCES})
  metasrv_test_code(${program} -O0 ${ARG_DEPS} GTest::gtest_main)
  if(ARG_OPTIMIZED)
    add_library(${program}_optimized OBJECT ${ARG_OPTIMIZED})
    metasrv_test_code(${program}_optimized -O1 ${ARG_DEPS} GTest::gtest)
    # As external objects they are linked first, so the linker keeps their optimized copy of each inline function.
    target_sources(${program} PRIVATE $<TARGET_OBJECTS:${program}_optimized>)
  endif()
  # A fixed seed keeps the gate from failing by chance. The sanitizer jobs draw a new one, and have time for 100 cases only.
  set(cases "RC_PARAMS=seed=1 max_success=${ARG_CASES}")
  if(METASRV_SANITIZE)
    set(cases)
  endif()
  foreach(shard RANGE 1 ${ARG_SHARDS})
    set(name ${program})
    if(ARG_SHARDS GREATER 1)
      set(name ${program}_${shard})
    endif()
    math(EXPR index "${shard} - 1")
    metasrv_add_test(${name} GROUP ${ARG_GROUP} COMMAND ${program}
                     PROPERTIES WORKING_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}" ${ARG_PROPERTIES})
    set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT GTEST_TOTAL_SHARDS=${ARG_SHARDS} GTEST_SHARD_INDEX=${index} ${cases})
  endforeach()
endfunction()

function(metasrv_claim_test_files)
  list(TRANSFORM ARGN PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/" OUTPUT_VARIABLE paths)
  set_property(GLOBAL APPEND PROPERTY METASRV_TEST_FILES ${paths})
endfunction()

# Stops the configuration if a test file below the current directory belongs to no test.
function(metasrv_require_claimed_test_files)
  file(GLOB_RECURSE paths CONFIGURE_DEPENDS *_test.cc *_test.js *_test.py)
  get_property(claimed GLOBAL PROPERTY METASRV_TEST_FILES)
  list(REMOVE_ITEM paths ${claimed})
  if(paths)
    message(FATAL_ERROR "Neither the gate nor a nightly job runs ${paths}. "
                        "Declare it with a GROUP in its directory's CMakeLists.txt; cmake/Tests.cmake has the functions.")
  endif()
endfunction()
