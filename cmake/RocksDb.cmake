# Defines metasrv_rocksdb, and METASRV_ROCKSDB_NAME for `--version`. The headers are always the system's.
option(METASRV_OPTIMIZED_ROCKSDB "Link the RocksDB of scripts/packaging/build-rocksdb, which has no assertions, instead of the system's" OFF)

find_package(RocksDB CONFIG REQUIRED)
# The state store depends on how RocksDB handles I/O errors and crashes, which tests/io verifies at both ends of this range.
if(RocksDB_VERSION VERSION_LESS 7.8 OR RocksDB_VERSION VERSION_GREATER_EQUAL 9.11)
  message(FATAL_ERROR "RocksDB ${RocksDB_VERSION} (${RocksDB_DIR}) is not supported. Install a version from 7.8 to 9.10, "
                      "as Debian 12 and 13 have, and name its CMake directory with -DRocksDB_DIR=.")
endif()

add_library(metasrv_rocksdb INTERFACE)
if(METASRV_OPTIMIZED_ROCKSDB)
  set(METASRV_ROCKSDB_NAME "rocksdb-${RocksDB_VERSION}-optimized")
  set(directory "${PROJECT_SOURCE_DIR}/build/rocksdb")
  # A byproduct, so that only the link steps wait for it, and only a new library repeats them.
  add_custom_target(optimized_rocksdb COMMAND "${PROJECT_SOURCE_DIR}/scripts/packaging/build-rocksdb" "${directory}"
                    BYPRODUCTS "${directory}/librocksdb.a" COMMENT "Checking RocksDB; its first build takes four minutes" VERBATIM)
  target_link_libraries(metasrv_rocksdb INTERFACE "${directory}/librocksdb.a" snappy lz4 zstd bz2 z)
else()
  set(METASRV_ROCKSDB_NAME "rocksdb-${RocksDB_VERSION}-system")
  target_link_libraries(metasrv_rocksdb INTERFACE RocksDB::rocksdb-shared)
endif()
