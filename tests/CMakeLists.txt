# Each directory registers its own test programs.
file(GLOB test_dirs CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(list_file ${test_dirs})
  get_filename_component(dir "${list_file}" DIRECTORY)
  add_subdirectory("${dir}")
endforeach()

metasrv_require_claimed_test_files()
