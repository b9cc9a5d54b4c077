file(GLOB explore_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/explore/*.cc")
add_executable(lifecycle_exhaustive exhaustive_main.cc ${explore_sources} ../consensus/explore/digest.cc
                                    "${PROJECT_SOURCE_DIR}/sim/cli/mutants.cc")
target_include_directories(lifecycle_exhaustive PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(lifecycle_exhaustive PRIVATE metasrv_warnings metasrv_malloc metasrv_lifecycle)
metasrv_add_test(lifecycle_exhaustive GROUP gate COMMAND lifecycle_exhaustive)

if(METASRV_MUTANTS)
  metasrv_add_test(lifecycle_exhaustive_kills_cold_clone GROUP planted-bugs
                   COMMAND lifecycle_exhaustive --bounds cold-clone --mutant cold-clone-takes-former-id
                   PROPERTIES PASS_REGULAR_EXPRESSION "violation: two live processes count as one voter")
endif()
