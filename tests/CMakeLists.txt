# Each directory registers its own test programs.
file(GLOB test_dirs CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(list_file ${test_dirs})
  get_filename_component(dir "${list_file}" DIRECTORY)
  add_subdirectory("${dir}")
endforeach()

# No test file is left out: a script joins the full tier, and any other file stops the configuration.
metasrv_other_python_tests(NEEDS databend-metabench)
metasrv_unclaimed_test_files(forgotten *_test.cc *_test.js)
if(forgotten)
  message(FATAL_ERROR "No test runs ${forgotten}. Declare it in its directory's CMakeLists.txt, with a function of cmake/Tests.cmake.")
endif()
