add_subdirectory(proto)

# A library of its own, so that a new commit relinks only the programs that report their version.
set(version_source "${CMAKE_CURRENT_BINARY_DIR}/version.cc")
add_custom_target(write_version BYPRODUCTS "${version_source}" COMMENT "Reading the revision" VERBATIM
                  COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DOUTPUT=${version_source}"
                          "-DROCKSDB=${METASRV_ROCKSDB_NAME}"
                          -P "${PROJECT_SOURCE_DIR}/cmake/WriteVersion.cmake")
add_library(metasrv_version STATIC "${version_source}")
target_include_directories(metasrv_version PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")

metasrv_layer(NAME common DEPS absl::strings fmt::fmt isal::isal simdjson::simdjson NO_EXCEPTIONS)
metasrv_layer(NAME consensus DEPS metasrv_common NO_EXCEPTIONS)
metasrv_layer(NAME net DEPS metasrv_common nghttp2::nghttp2 Boost::headers)
# The bridge from Boost's error codes to std::error_code takes a mutex, which a pure layer must not.
set_source_files_properties(net/http1_reader.cc PROPERTIES COMPILE_DEFINITIONS BOOST_NO_CXX11_HDR_SYSTEM_ERROR)
metasrv_layer(NAME usage DEPS metasrv_common metasrv_version CLI11::CLI11)
metasrv_layer(NAME client DEPS metasrv_backup_file metasrv_io_http metasrv_io_posix absl::strings gRPC::grpc++ OpenSSL::SSL)
metasrv_layer(NAME io DEPS metasrv_consensus Boost::headers)
metasrv_layer(NAME sm FOLDERS bulk DEPS metasrv_common metasrv_proto)
metasrv_layer(NAME rpc DEPS metasrv_io metasrv_net metasrv_proto)
metasrv_layer(NAME lifecycle DIR "${CMAKE_CURRENT_SOURCE_DIR}/node/lifecycle" FOLDERS admission admission/move base membership probes step
              DEPS metasrv_consensus metasrv_io NO_EXCEPTIONS)
metasrv_layer(NAME node FOLDERS control driver health integrity peers requests snapshot startup watch
              DEPS metasrv_io metasrv_sm metasrv_consensus metasrv_lifecycle metasrv_proto)
metasrv_layer(NAME json DEPS metasrv_sm simdjson::simdjson nlohmann_json::nlohmann_json)
metasrv_layer(NAME report DEPS metasrv_consensus metasrv_json)
metasrv_layer(NAME backup_file DIR "${CMAKE_CURRENT_SOURCE_DIR}/backup/file" FOLDERS export format import upstream
              DEPS metasrv_io metasrv_json ZLIB::ZLIB)
metasrv_layer(NAME archive DIR "${CMAKE_CURRENT_SOURCE_DIR}/backup/archive" DEPS metasrv_backup_file zstd::zstd OpenSSL::Crypto)
metasrv_layer(NAME archive_writer DIR "${CMAKE_CURRENT_SOURCE_DIR}/backup/writer" DEPS metasrv_archive metasrv_node)
metasrv_layer(NAME io_sim DIR "${CMAKE_CURRENT_SOURCE_DIR}/io/sim" FOLDERS bucket disk DEPS metasrv_io_store)
metasrv_layer(NAME io_posix DIR "${CMAKE_CURRENT_SOURCE_DIR}/io/posix" DEPS metasrv_io OpenSSL::SSL Threads::Threads)
metasrv_layer(NAME io_store DIR "${CMAKE_CURRENT_SOURCE_DIR}/io/real" FOLDERS directory log objects state DEPS metasrv_io metasrv_sm)
metasrv_layer(NAME io_real DIR "${CMAKE_CURRENT_SOURCE_DIR}/io/real/rocks" FOLDERS ../legacy
              DEPS metasrv_io_store metasrv_io_posix metasrv_rocksdb Threads::Threads)
metasrv_layer(NAME io_http DIR "${CMAKE_CURRENT_SOURCE_DIR}/io/http" DEPS absl::strings CURL::libcurl)
metasrv_layer(NAME io_s3 DIR "${CMAKE_CURRENT_SOURCE_DIR}/io/s3" FOLDERS credentials
              DEPS metasrv_io metasrv_io_http absl::time OpenSSL::Crypto pugixml::pugixml nlohmann_json::nlohmann_json)
metasrv_layer(NAME io_objects DIR "${CMAKE_CURRENT_SOURCE_DIR}/io/objects" DEPS metasrv_io_store metasrv_io_s3)
metasrv_layer(NAME stores DEPS metasrv_io_store metasrv_backup_file metasrv_lifecycle nlohmann_json::nlohmann_json)
metasrv_layer(NAME restore DIR "${CMAKE_CURRENT_SOURCE_DIR}/backup/restore" DEPS metasrv_stores metasrv_archive)
metasrv_layer(NAME server_access DIR "${CMAKE_CURRENT_SOURCE_DIR}/server/access" DEPS metasrv_io metasrv_net OpenSSL::Crypto)
metasrv_layer(NAME server_api DIR "${CMAKE_CURRENT_SOURCE_DIR}/server/api"
              FOLDERS input
              DEPS metasrv_node metasrv_backup_file metasrv_net metasrv_server_access metasrv_version nlohmann_json::nlohmann_json)
metasrv_layer(NAME server FOLDERS admin archive health metrics orchestration peers ports top
              DEPS metasrv_server_api metasrv_archive_writer metasrv_report metasrv_rpc metasrv_restore prometheus-cpp::core)
metasrv_layer(NAME server_config DIR "${CMAKE_CURRENT_SOURCE_DIR}/server/config" FOLDERS ../logging ../memory
              DEPS metasrv_server_api metasrv_archive metasrv_client metasrv_io_objects metasrv_usage absl::time spdlog::spdlog tomlplusplus::tomlplusplus
              CLI11::CLI11 OpenSSL::Crypto Threads::Threads)
# The admin port serves its page, and the pages of the manual that findings refer to.
file(GLOB runbooks CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" ../docs/SECURITY.md ../docs/deploy/migrate.md ../docs/operate/*.md
     ../docs/recover/*.md ../docs/reference/findings.md)
set(embedded src/server/admin/cluster.html ${runbooks})
list(TRANSFORM embedded PREPEND "${PROJECT_SOURCE_DIR}/" OUTPUT_VARIABLE embedded_paths)
add_custom_command(OUTPUT embedded_files.cc DEPENDS ${embedded_paths} ../cmake/EmbedFiles.cmake VERBATIM
                   COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DFILES=${embedded}" -DOUTPUT=embedded_files.cc
                           -P "${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake")
target_sources(metasrv_server PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc")
metasrv_layer(NAME server_commands DIR "${CMAKE_CURRENT_SOURCE_DIR}/server/commands" DEPS metasrv_server_config)
metasrv_layer(NAME ctl_offline DIR "${CMAKE_CURRENT_SOURCE_DIR}/ctl/backup"
              FOLDERS ../archive ../catalog ../files ../history ../sources ../tenant ../terminal ../values
              DEPS metasrv_restore zstd::zstd ZLIB::ZLIB nlohmann_json::nlohmann_json absl::str_format absl::strings absl::time)
metasrv_layer(NAME ctl_init DIR "${CMAKE_CURRENT_SOURCE_DIR}/ctl/init"
              DEPS metasrv_server_config absl::strings nlohmann_json::nlohmann_json OpenSSL::Crypto tomlplusplus::tomlplusplus)
metasrv_layer(NAME ctl DIR "${CMAKE_CURRENT_SOURCE_DIR}/ctl/cli" FOLDERS ../bucket ../cluster ../dump ../kv ../lua ../members ../sizes ../top
              DEPS metasrv_ctl_offline metasrv_ctl_init metasrv_io_posix metasrv_client metasrv_report metasrv_usage CLI11::CLI11 lua::lua
              tomlplusplus::tomlplusplus Threads::Threads)
metasrv_layer(NAME bench FOLDERS catalog DEPS metasrv_backup_file metasrv_client metasrv_usage metasrv_rpc metasrv_io_posix
              absl::str_format absl::time nlohmann_json::nlohmann_json CLI11::CLI11 Threads::Threads)

add_subdirectory(process)
add_subdirectory(bin)
