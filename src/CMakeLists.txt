add_subdirectory(proto)

# A library of its own, so that a new commit relinks only the programs that report their version.
set(version_source "${CMAKE_CURRENT_BINARY_DIR}/version.cc")
add_custom_target(write_version BYPRODUCTS "${version_source}" COMMENT "Reading the revision" VERBATIM
                  COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DOUTPUT=${version_source}"
                          "-DROCKSDB=${METASRV_ROCKSDB_NAME}"
                          -P "${PROJECT_SOURCE_DIR}/cmake/WriteVersion.cmake")
add_library(metasrv_version STATIC "${version_source}")
target_include_directories(metasrv_version PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")

# These layers run in production and in the simulator.
metasrv_layer(common DEPS absl::strings fmt::fmt isal::isal simdjson::simdjson NO_EXCEPTIONS)
metasrv_layer(consensus DEPS metasrv_common NO_EXCEPTIONS)
metasrv_layer(sm DEPS metasrv_common metasrv_proto)
metasrv_layer(net DEPS metasrv_common nghttp2::nghttp2 Boost::headers)
# The bridge from Boost's error codes to std::error_code takes a mutex, which a pure layer must not.
set_source_files_properties(net/http1_reader.cc PROPERTIES COMPILE_DEFINITIONS BOOST_NO_CXX11_HDR_SYSTEM_ERROR)
metasrv_layer(io EXCEPT real sim DEPS metasrv_consensus Boost::headers)
metasrv_layer(json DEPS metasrv_sm simdjson::simdjson nlohmann_json::nlohmann_json)
metasrv_layer(lifecycle DEPS metasrv_io NO_EXCEPTIONS)
metasrv_layer(rpc DEPS metasrv_io metasrv_net metasrv_proto)
metasrv_layer(report DEPS metasrv_consensus metasrv_json)
metasrv_layer(backup DEPS metasrv_io metasrv_json ZLIB::ZLIB)
metasrv_layer(stores EXCEPT open DEPS metasrv_io metasrv_sm)
metasrv_layer(server/access DEPS metasrv_io metasrv_net OpenSSL::Crypto)
metasrv_layer(node DEPS metasrv_lifecycle metasrv_sm)
metasrv_layer(archive EXCEPT writer DEPS metasrv_backup zstd::zstd OpenSSL::Crypto)
metasrv_layer(stores/open DEPS metasrv_stores metasrv_backup metasrv_lifecycle)
metasrv_layer(archive/writer DEPS metasrv_archive metasrv_node)
metasrv_layer(restore DEPS metasrv_stores_open metasrv_archive)
metasrv_layer(server/api DEPS metasrv_node metasrv_backup metasrv_server_access metasrv_version)
metasrv_layer(ctl/offline DEPS metasrv_restore absl::str_format absl::time)
metasrv_layer(server EXCEPT access api
              DEPS metasrv_server_api metasrv_archive_writer metasrv_report metasrv_rpc metasrv_restore prometheus-cpp::core)
# The admin port serves its page, and the operator's part of the manual.
find_program(CMARK_GFM cmark-gfm REQUIRED)
file(GLOB manual CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" ../docs/OPERATIONS.md ../docs/SECURITY.md ../docs/start/*.md
     ../docs/deploy/*.md ../docs/operate/*.md ../docs/recover/*.md ../docs/reference/*.md)
set(embedded src/server/admin/cluster.html ${manual})
list(TRANSFORM embedded PREPEND "${PROJECT_SOURCE_DIR}/" OUTPUT_VARIABLE embedded_paths)
add_custom_command(OUTPUT embedded_files.cc DEPENDS ${embedded_paths} ../cmake/embed_pages.py VERBATIM WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
                   COMMAND "${Python3_EXECUTABLE}" cmake/embed_pages.py "${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc" ${embedded})
set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc" PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
target_sources(metasrv_server PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc")

# This layer runs only in the simulator.
metasrv_layer(io/sim DEPS metasrv_stores)

# These layers run only in production.
metasrv_layer(io/real/posix DEPS metasrv_io OpenSSL::SSL Threads::Threads)
metasrv_layer(io/real/http DEPS metasrv_io CURL::libcurl)
metasrv_layer(io/real/host DEPS metasrv_io_real_posix)
metasrv_layer(io/real/rocks DEPS metasrv_io_real_posix metasrv_stores metasrv_rocksdb)
metasrv_layer(io/real/s3 DEPS metasrv_io_real_http absl::time OpenSSL::Crypto pugixml::pugixml nlohmann_json::nlohmann_json)
metasrv_layer(io/real/bucket DEPS metasrv_io_real_s3)
metasrv_layer(io/real/daemon DEPS metasrv_io_real_host metasrv_proto metasrv_malloc)
metasrv_layer(usage DEPS metasrv_common metasrv_version CLI11::CLI11)
metasrv_layer(client DEPS metasrv_backup metasrv_io_real_http metasrv_io_real_host gRPC::grpc++)
metasrv_layer(loadgen DEPS metasrv_client metasrv_usage metasrv_rpc absl::str_format absl::time)
metasrv_layer(config DEPS metasrv_server_api metasrv_archive metasrv_client metasrv_io_real_bucket metasrv_usage tomlplusplus::tomlplusplus)
metasrv_layer(logging DEPS metasrv_config spdlog::spdlog)
metasrv_layer(process DEPS metasrv_server metasrv_logging metasrv_io_real_daemon metasrv_io_real_rocks)
metasrv_layer(ctl/online DEPS metasrv_ctl_offline metasrv_client metasrv_report metasrv_version lua::lua)
metasrv_layer(ctl/init DEPS metasrv_ctl_offline metasrv_config)
metasrv_layer(ctl/cli DEPS metasrv_ctl_online metasrv_ctl_init metasrv_io_real_rocks)

add_subdirectory(bin)
