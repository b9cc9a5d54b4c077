if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/databend-meta.cc")
  add_executable(databend-meta databend-meta.cc admin_port.cc archive_service.cc bound_port.cc large_pages.cc meta_process.cc
                               node_figures.cc node_options.cc node_ports.cc peer_dialers.cc real_backend.cc server_backend.cc
 tls_watch.cc)
  target_link_libraries(databend-meta PRIVATE metasrv_warnings metasrv_malloc metasrv_server_commands metasrv_rpc metasrv_io_real
                                              metasrv_node metasrv_stores metasrv_archiver metasrv_io_objects)
endif()
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/databend-metactl.cc")
  add_executable(databend-metactl databend-metactl.cc real_archive.cc real_backend.cc)
  target_link_libraries(databend-metactl PRIVATE metasrv_warnings metasrv_malloc metasrv_ctl metasrv_io_objects metasrv_io_real metasrv_stores)
endif()
add_executable(databend-metabench databend-metabench.cc)
target_link_libraries(databend-metabench PRIVATE metasrv_warnings metasrv_malloc metasrv_bench)
add_library(metasrv_static_names OBJECT static_names.cc)
target_link_libraries(metasrv_static_names PRIVATE metasrv_warnings)
