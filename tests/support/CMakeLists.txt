# What databend-meta writes, as a program.
add_executable(upstream-files upstream_files.cc)
target_link_libraries(upstream-files PRIVATE metasrv_warnings metasrv_sim_upstream)
