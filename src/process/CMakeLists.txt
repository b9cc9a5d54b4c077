# This library holds the storage backend (RocksDB and the real file system) that the server and databend-metactl share.
add_library(metasrv_real_backend STATIC real_backend.cc)
target_link_libraries(metasrv_real_backend PUBLIC metasrv_io_real metasrv_stores PRIVATE metasrv_warnings)

add_library(metasrv_real_archive STATIC real_archive.cc)
target_link_libraries(metasrv_real_archive PUBLIC metasrv_ctl metasrv_io_objects metasrv_real_backend PRIVATE metasrv_warnings)

add_library(metasrv_process STATIC credential_watch.cc exit.cc file_limit.cc file_watch.cc file_writers.cc huge_pages.cc network.cc
                                   posix_platform.cc predecessor.cc profiler.cc resource_usage.cc serve.cc server_options.cc
                                   service_manager.cc tls_watch.cc)
target_link_libraries(metasrv_process PUBLIC metasrv_server metasrv_server_config metasrv_io_objects metasrv_real_backend
                                      PRIVATE metasrv_warnings metasrv_malloc)
