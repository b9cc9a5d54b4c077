# The only place that names third-party packages; layers link the targets listed in Layers.cmake calls.
# CMake searches its own prefix too. That of scripts/install-toolchain has libraries and headers which would hide Debian's.
cmake_path(GET CMAKE_COMMAND PARENT_PATH cmake_directory)
cmake_path(GET cmake_directory PARENT_PATH cmake_prefix)
if(NOT cmake_prefix MATCHES "^/(usr|usr/local)?$")
  list(REMOVE_ITEM CMAKE_SYSTEM_PREFIX_PATH "${cmake_prefix}")
endif()
find_package(Python3 3.15 REQUIRED)
find_package(Threads REQUIRED)
find_package(Protobuf REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(gRPC CONFIG REQUIRED)
include(RocksDb)
find_package(fmt CONFIG REQUIRED)
find_package(simdjson CONFIG REQUIRED)
find_package(nlohmann_json CONFIG REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(spdlog CONFIG REQUIRED)
find_package(tomlplusplus CONFIG REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)
if(METASRV_TESTS)
  find_package(GTest CONFIG REQUIRED)
  find_package(rapidcheck CONFIG REQUIRED)
  # RapidCheck's templates use the deprecated std::aligned_storage, which clang reports at our instantiations.
  target_compile_options(rapidcheck INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
endif()

# An HTTP server for the simulator's page and for tests. Debian's has no CMake package.
pkg_check_modules(cpp_httplib REQUIRED IMPORTED_TARGET cpp-httplib)
add_library(httplib::httplib ALIAS PkgConfig::cpp_httplib)

# HTTP of the node's own ports: both versions without a network of their own.
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
add_library(nghttp2::nghttp2 ALIAS PkgConfig::nghttp2)
find_package(Boost CONFIG REQUIRED)  # Beast's parser, which is headers only

# CRC-32C, with the instructions of each processor.
pkg_check_modules(isal REQUIRED IMPORTED_TARGET libisal)
add_library(isal::isal ALIAS PkgConfig::isal)

# The HTTP client, and S3's XML.
find_package(CURL 7.87 REQUIRED)
find_package(pugixml CONFIG REQUIRED)

# Lua as compiled for C++: its errors are exceptions, so that destructors run.
pkg_check_modules(lua REQUIRED IMPORTED_TARGET lua5.4-c++)
add_library(lua::lua ALIAS PkgConfig::lua)

# Packed backups. RocksDB's package brings zstd's target along.
find_package(ZLIB REQUIRED)
if(NOT TARGET zstd::zstd)
  pkg_check_modules(libzstd REQUIRED IMPORTED_TARGET libzstd)
  add_library(zstd::zstd ALIAS PkgConfig::libzstd)
endif()

# The allocator of the programs: quicker than the C library's for blocks that one thread makes
# and another frees. Sanitizers bring their own.
pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
add_library(metasrv_malloc INTERFACE)
if(NOT METASRV_SANITIZE)
  target_link_libraries(metasrv_malloc INTERFACE PkgConfig::jemalloc)
endif()
