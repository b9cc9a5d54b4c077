# Precompiled headers: the standard library, protobuf and GoogleTest are parsed once. Their users bypass the compiler cache.
# The layers use one only in the sanitizer presets, because the include test of tests/arch would see it in every layer.
option(METASRV_PRECOMPILE_FOR_LAYERS "Give production code a precompiled header too" OFF)
# gRPC adds this flag to its users, and the compilers refuse a header that was precompiled without it.
add_compile_options(-pthread)

# metasrv_precompile_headers(<targets>...)
# A precompiled header needs the flags of its users, so there is one for the layers and one for the tests and other unoptimized code.
function(metasrv_precompile_headers)
  set(headers <algorithm> <array> <chrono> <deque> <expected> <functional> <map> <memory> <optional> <ranges> <set> <span> <string>
              <unordered_map> <variant> <vector> <google/protobuf/extension_set.h> <google/protobuf/generated_message_util.h>
              <google/protobuf/map_field_inl.h> <google/protobuf/message.h>)
  set(CMAKE_CXX_COMPILER_LAUNCHER "")
  file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/empty.cc" CONTENT "")
  add_library(precompiled_for_layers OBJECT EXCLUDE_FROM_ALL "${PROJECT_BINARY_DIR}/empty.cc")
  target_precompile_headers(precompiled_for_layers PRIVATE ${headers})
  add_library(precompiled_for_tests OBJECT EXCLUDE_FROM_ALL "${PROJECT_BINARY_DIR}/empty.cc")
  target_precompile_headers(precompiled_for_tests PRIVATE ${headers} <filesystem> <future> <gtest/gtest.h>)
  target_compile_options(precompiled_for_tests PRIVATE -O0)
  target_link_libraries(precompiled_for_tests PRIVATE $<TARGET_NAME_IF_EXISTS:GTest::gtest>)

  foreach(target ${ARGN})
    get_property(type TARGET ${target} PROPERTY TYPE)
    get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
    if(NOT type MATCHES "^(STATIC_LIBRARY|EXECUTABLE)$" OR target MATCHES "^arch_")
      continue()
    elseif("-O0" IN_LIST options)
      target_precompile_headers(${target} REUSE_FROM precompiled_for_tests)
      target_compile_definitions(${target} PRIVATE GTEST_HAS_PTHREAD=1)
    elseif(METASRV_PRECOMPILE_FOR_LAYERS AND NOT options MATCHES "-fno-exceptions|-O1")
      target_precompile_headers(${target} REUSE_FROM precompiled_for_layers)
    else()
      continue()
    endif()
    set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER "")
  endforeach()
endfunction()
