# The layers of the simulator. Each may use those before it; tests/arch enforces that.
metasrv_layer(NAME model DEPS metasrv_consensus metasrv_proto)
target_include_directories(metasrv_model PUBLIC "${PROJECT_SOURCE_DIR}")

# What upstream's databend-meta writes to its directory, for takeovers here and in the tests.
add_library(metasrv_upstream_writer STATIC upstream/upstream_writer.cc)
target_include_directories(metasrv_upstream_writer PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(metasrv_upstream_writer PUBLIC metasrv_io PRIVATE metasrv_warnings nlohmann_json::nlohmann_json ZLIB::ZLIB)

metasrv_layer(NAME sim_base DIR "${CMAKE_CURRENT_SOURCE_DIR}/base" DEPS metasrv_model metasrv_server metasrv_io_sim metasrv_ctl_offline)
metasrv_layer(NAME sim_storage DIR "${CMAKE_CURRENT_SOURCE_DIR}/storage" DEPS metasrv_sim_base metasrv_upstream_writer)
metasrv_layer(NAME sim_cluster DIR "${CMAKE_CURRENT_SOURCE_DIR}/cluster" FOLDERS peers process DEPS metasrv_sim_storage)
metasrv_layer(NAME sim_checkers DIR "${CMAKE_CURRENT_SOURCE_DIR}/checkers"
              FOLDERS archive backups consensus disaster invariants process reports tools truth DEPS metasrv_sim_cluster)
metasrv_layer(NAME sim_actors DIR "${CMAKE_CURRENT_SOURCE_DIR}/actors"
              FOLDERS drill faults faults/framework operator workload workload/databend DEPS metasrv_sim_checkers)
metasrv_layer(NAME sim_runs DIR "${CMAKE_CURRENT_SOURCE_DIR}/runs" DEPS metasrv_sim_actors)

# Every file of actors/faults defines one fault, named as the file; the list of all is in the order of their names.
file(GLOB fault_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/actors/faults/*.cc")
list(SORT fault_sources)
foreach(source ${fault_sources})
  get_filename_component(fault "${source}" NAME_WE)
  string(APPEND FAULT_DECLARATIONS "extern const FaultKind k_${fault};\n")
  string(APPEND FAULT_ADDRESSES "&k_${fault}, ")
endforeach()
configure_file(actors/faults/framework/all_faults.cc.in all_faults.cc @ONLY)
target_sources(metasrv_sim_actors PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/all_faults.cc")

# The program around it: flags, processes, reports. Only this part sees the real world.
file(GLOB cli_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/cli/*.cc")
file(READ cli/page.html METASIM_PAGE)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cli/page.html)
configure_file(cli/page.cc.in page.cc @ONLY)
add_executable(metasim ${cli_sources} "${CMAKE_CURRENT_BINARY_DIR}/page.cc")
target_link_libraries(metasim PRIVATE metasrv_warnings metasrv_malloc metasrv_sim_runs nlohmann_json::nlohmann_json httplib::httplib
                                      Threads::Threads)
