# metasrv_proto: the messages, without gRPC. metasrv_grpc: the services on top of them.
set(protos meta admin archive auth log peer profile reflection)
set(generated "${CMAKE_CURRENT_BINARY_DIR}")
foreach(name ${protos})
  add_custom_command(
    OUTPUT "${generated}/${name}.pb.cc" "${generated}/${name}.pb.h"
    COMMAND protobuf::protoc --cpp_out=${generated} -I ${CMAKE_CURRENT_SOURCE_DIR} -I ${Protobuf_INCLUDE_DIR} ${name}.proto
    DEPENDS ${name}.proto
    VERBATIM)
  list(APPEND message_sources "${generated}/${name}.pb.cc")
endforeach()
foreach(name meta)
  add_custom_command(
    OUTPUT "${generated}/${name}.grpc.pb.cc" "${generated}/${name}.grpc.pb.h"
    COMMAND protobuf::protoc --grpc_out=${generated} --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>
            -I ${CMAKE_CURRENT_SOURCE_DIR} ${name}.proto
    DEPENDS ${name}.proto
    VERBATIM)
  list(APPEND service_sources "${generated}/${name}.grpc.pb.cc")
endforeach()

add_library(metasrv_proto STATIC ${message_sources})
target_include_directories(metasrv_proto SYSTEM PUBLIC "${generated}")
target_link_libraries(metasrv_proto PUBLIC protobuf::libprotobuf)

add_library(metasrv_grpc STATIC ${service_sources})
target_link_libraries(metasrv_grpc PUBLIC metasrv_proto gRPC::grpc++)
add_dependencies(metasrv_grpc metasrv_proto)
