# etcd-bench: the client of bench/vs-etcd for the other side.
set(generated "${CMAKE_CURRENT_BINARY_DIR}")
add_custom_command(
  OUTPUT "${generated}/etcd.pb.cc" "${generated}/etcd.pb.h"
  COMMAND protobuf::protoc --cpp_out=${generated} -I ${CMAKE_CURRENT_SOURCE_DIR}/etcd etcd.proto
  DEPENDS etcd/etcd.proto
  VERBATIM)
add_library(etcd_bench_proto STATIC "${generated}/etcd.pb.cc")
target_include_directories(etcd_bench_proto SYSTEM PUBLIC "${generated}")
target_link_libraries(etcd_bench_proto PUBLIC protobuf::libprotobuf)
add_executable(etcd-bench etcd/etcd_bench.cc)
target_link_libraries(etcd-bench PRIVATE metasrv_warnings metasrv_malloc metasrv_loadgen etcd_bench_proto)

# query-nodes: the client of bench/databend, for both sides.
file(GLOB query_nodes_sources CONFIGURE_DEPENDS query_nodes/*.cc)
add_executable(query-nodes ${query_nodes_sources})
target_link_libraries(query-nodes PRIVATE metasrv_warnings metasrv_malloc metasrv_loadgen etcd_bench_proto)

# register-client: the client of bench/failover.
add_executable(register-client register_client.cc)
target_link_libraries(register-client PRIVATE metasrv_warnings metasrv_client)

# list-client: the client of bench/list-memory.
add_executable(list-client list_client.cc)
target_link_libraries(list-client PRIVATE metasrv_warnings metasrv_client)

# watch-bench: the client of bench/watch-fanout.
add_executable(watch-bench watch_bench.cc)
target_link_libraries(watch-bench PRIVATE metasrv_warnings metasrv_malloc metasrv_loadgen)

# aged-archive: the generator of bench/archive-age.
add_executable(aged-archive aged_archive.cc)
target_link_libraries(aged-archive PRIVATE metasrv_warnings metasrv_malloc metasrv_archive_writer metasrv_io_sim)
