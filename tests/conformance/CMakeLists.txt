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

  set(packages "${CMAKE_BINARY_DIR}/conformance")
  metasrv_add_test(conformance_packages GROUP gate COMMAND ./install-packages "${packages}" PROPERTIES FIXTURES_SETUP conformance_packages)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *_test.js)
  foreach(file ${files})
    string(REGEX REPLACE "_test\\.js$" "" name conformance_${file})
    set(arguments COMMAND node --test --test-reporter=spec ${file} PROPERTIES FIXTURES_REQUIRED conformance_packages
                  NEEDS databend-meta databend-metactl)
    set(group end-to-end)
    if(file MATCHES "^(cascade|cluster)_test.js$")
      set(group gate)
    endif()
    metasrv_add_test(${name}_node GROUP ${group} ${arguments})
    metasrv_add_test(${name}_cpp GROUP end-to-end ${arguments} conformance-client)
    set_property(TEST ${name}_node ${name}_cpp APPEND PROPERTY
                 ENVIRONMENT "METASRV_BIN=$<TARGET_FILE_DIR:databend-meta>" "NODE_PATH=${packages}/node_modules")
    set_property(TEST ${name}_cpp APPEND PROPERTY ENVIRONMENT "METASRV_CLIENT=$<TARGET_FILE:conformance-client>")
  endforeach()
endif()
