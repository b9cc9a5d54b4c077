set(directories model base storage cluster cluster/peers cluster/process checkers checkers/archive checkers/backups checkers/disaster
                checkers/invariants checkers/process checkers/reports checkers/tools checkers/truth actors actors/drill actors/faults
                actors/faults/framework actors/operator actors/workload actors/workload/databend runs)
list(TRANSFORM directories PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
list(TRANSFORM directories APPEND "/*.cc" OUTPUT_VARIABLE patterns)
file(GLOB sources CONFIGURE_DEPENDS ${patterns})
list(FILTER sources EXCLUDE REGEX "/(model|payload)\\.cc$")

# The reference model of the state machine, which the tests of src/sm use, too.
add_library(metasrv_model STATIC model/model.cc model/payload.cc)
target_include_directories(metasrv_model PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_model PUBLIC metasrv_common metasrv_proto PRIVATE metasrv_warnings)

# What upstream's databend-meta writes to its directory, for takeovers here and in the tests.
add_library(metasrv_upstream_writer STATIC upstream/upstream_writer.cc)
target_include_directories(metasrv_upstream_writer PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_upstream_writer PUBLIC metasrv_io PRIVATE metasrv_warnings nlohmann_json::nlohmann_json ZLIB::ZLIB)

# Every file of faults/ defines one fault, named as the file; the list of all is in the order of their names.
file(GLOB fault_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/actors/faults/*.cc")
list(SORT fault_sources)
foreach(source ${fault_sources})
  get_filename_component(fault "${source}" NAME_WE)
  string(APPEND FAULT_DECLARATIONS "extern const FaultKind k_${fault};\n")
  string(APPEND FAULT_ADDRESSES "&k_${fault}, ")
endforeach()
configure_file(actors/faults/framework/all_faults.cc.in all_faults.cc @ONLY)

add_library(metasrv_simulation STATIC ${sources} "${CMAKE_CURRENT_BINARY_DIR}/all_faults.cc")
target_include_directories(metasrv_simulation PUBLIC "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(metasrv_simulation PRIVATE metasrv_warnings nlohmann_json::nlohmann_json
                      PUBLIC metasrv_model metasrv_server metasrv_io_sim metasrv_upstream_writer metasrv_ctl_offline)
metasrv_record_layer(simulation ${directories})

# The program around it: flags, processes, reports. Only this part sees the real world.
file(GLOB cli_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/cli/*.cc")
file(READ cli/page.html METASIM_PAGE)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cli/page.html)
configure_file(cli/page.cc.in page.cc @ONLY)
add_executable(metasim ${cli_sources} "${CMAKE_CURRENT_BINARY_DIR}/page.cc")
target_link_libraries(metasim PRIVATE metasrv_warnings metasrv_malloc metasrv_simulation nlohmann_json::nlohmann_json httplib::httplib
                                      Threads::Threads)
