# The wire, seen by clients that share no code with what serves them: gRPC's libraries for Node.js and for C++.
if(TARGET databend-meta AND TARGET databend-metactl)
  set(generated "${CMAKE_CURRENT_BINARY_DIR}")
  add_custom_command(
    OUTPUT "${generated}/orders.pb.cc" "${generated}/orders.pb.h"
    COMMAND protobuf::protoc --cpp_out=${generated} -I ${CMAKE_CURRENT_SOURCE_DIR}/cpp_client orders.proto
    DEPENDS cpp_client/orders.proto
    VERBATIM)
  add_library(conformance_orders STATIC "${generated}/orders.pb.cc")
  target_include_directories(conformance_orders SYSTEM PUBLIC "${generated}")
  target_link_libraries(conformance_orders PUBLIC protobuf::libprotobuf)
  add_executable(conformance-client cpp_client/main.cc cpp_client/client.cc cpp_client/call.cc)
  target_link_libraries(conformance-client PRIVATE metasrv_warnings conformance_orders gRPC::grpc++)
  target_compile_options(conformance-client PRIVATE -O0)

  find_program(NODEJS NAMES node nodejs REQUIRED)
  set(packages "${CMAKE_BINARY_DIR}/conformance")
  add_test(NAME conformance_packages COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/install-packages" "${packages}")
  set_tests_properties(conformance_packages PROPERTIES LABELS conformance TIMEOUT 300
                       FIXTURES_SETUP conformance_packages)
  set(environment "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>" "NODE_PATH=${packages}/node_modules")
  foreach(name single cluster members partition imported large malformed secure tls)
    foreach(client node cpp)
      add_test(NAME conformance_${name}_${client} COMMAND ${NODEJS} --test --test-reporter=spec ${name}_test.js
               WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
      set_tests_properties(conformance_${name}_${client} PROPERTIES LABELS conformance TIMEOUT 600
                           FIXTURES_REQUIRED conformance_packages ENVIRONMENT "${environment}")
    endforeach()
    set_property(TEST conformance_${name}_cpp APPEND PROPERTY
                 ENVIRONMENT "METASRV_CLIENT=$<TARGET_FILE:conformance-client>")
  endforeach()
endif()
