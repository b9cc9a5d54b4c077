if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/databend-meta.cc")
  add_executable(databend-meta databend-meta.cc ../process/admin_port.cc ../process/archive_service.cc ../process/bound_port.cc ../process/large_pages.cc ../process/meta_process.cc
                               ../process/node_figures.cc ../process/node_options.cc ../process/node_ports.cc ../process/peer_dialers.cc ../process/real_backend.cc ../process/server_backend.cc
 ../process/tls_watch.cc)
  target_link_libraries(databend-meta PRIVATE metasrv_warnings metasrv_malloc metasrv_server_commands metasrv_rpc metasrv_io_real
                                              metasrv_node metasrv_stores metasrv_archiver metasrv_io_objects)
endif()
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/databend-metactl.cc")
  add_executable(databend-metactl databend-metactl.cc ../process/real_archive.cc ../process/real_backend.cc)
  target_link_libraries(databend-metactl PRIVATE metasrv_warnings metasrv_malloc metasrv_ctl metasrv_io_objects metasrv_io_real metasrv_stores)
endif()
add_executable(databend-metabench databend-metabench.cc)
target_link_libraries(databend-metabench PRIVATE metasrv_warnings metasrv_malloc metasrv_bench)
add_library(metasrv_static_names OBJECT ../process/static_names.cc)
target_link_libraries(metasrv_static_names PRIVATE metasrv_warnings)
