# The layers of the simulator. Each may use those before it; tests/arch enforces that.
metasrv_layer(model DEPS metasrv_consensus metasrv_proto)
metasrv_layer(upstream DEPS metasrv_io nlohmann_json::nlohmann_json ZLIB::ZLIB)
foreach(target metasrv_sim_model metasrv_sim_upstream)
  target_include_directories(${target} PUBLIC "${PROJECT_SOURCE_DIR}")
endforeach()
metasrv_layer(base DEPS metasrv_sim_model metasrv_server metasrv_io_sim metasrv_ctl_offline)
metasrv_layer(storage DEPS metasrv_sim_base metasrv_sim_upstream)
metasrv_layer(cluster DEPS metasrv_sim_storage)
metasrv_layer(operator DEPS metasrv_sim_cluster)
metasrv_layer(checkers DEPS metasrv_sim_cluster)
metasrv_layer(actors DEPS metasrv_sim_checkers metasrv_sim_operator)
metasrv_layer(runs DEPS metasrv_sim_actors)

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
