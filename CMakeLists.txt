cmake_minimum_required(VERSION 4.4)
project(databend-meta-cpp LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
option(METASRV_TESTS "Declare the tests, fuzz targets and benchmark clients, which need more packages than the programs" ON)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# No path of the building machine in a binary.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
include(Compiler)
include(PrecompiledHeaders)
find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER "${CCACHE}")
endif()

include(Sanitizers)
include(Warnings)
include(Deps)
include(Layers)
include(Tests)
include(Unity)
include(Mutants)
enable_testing()

add_subdirectory(src)
add_subdirectory(sim)
add_subdirectory(packaging)
if(METASRV_TESTS)
  add_subdirectory(bench)
  add_subdirectory(fuzz)
  add_subdirectory(tests)
endif()

if(METASRV_SANITIZE STREQUAL "address,undefined")
  # Optimization more than doubles the build time under ASan, and pays only in the code that the simulator's seeds run.
  foreach(target client config ctl_cli ctl_init ctl_offline ctl_online grpc io_real_bucket io_real_daemon io_real_host io_real_posix io_real_rocks
                 io_real_s3 logging process server sim_upstream usage)
    target_compile_options(metasrv_${target} PRIVATE -O0)
  endforeach()
  target_compile_options(metasim PRIVATE -O0)
elseif(METASRV_UNITY AND NOT METASRV_SANITIZE)
  # Command lines, configuration and clients are much of the code, and no hot path.
  foreach(target metasrv_client metasrv_config metasrv_ctl_cli metasrv_ctl_init metasrv_ctl_offline metasrv_ctl_online metasrv_grpc
                 metasrv_io_real_daemon metasrv_io_real_host metasrv_io_real_http metasrv_io_real_s3 metasrv_logging metasrv_process metasrv_usage
                 databend-meta databend-metactl metasim)
    target_compile_options(${target} PRIVATE -O1)
  endforeach()
endif()
# Both can hide a missing #include, so the presets without batches have neither.
if(METASRV_UNITY)
  metasrv_targets_below("${PROJECT_SOURCE_DIR}" targets)
  metasrv_precompile_headers(${targets})
  metasrv_make_unity_batches()
endif()
if(METASRV_MUTANTS)
  metasrv_targets_below("${PROJECT_SOURCE_DIR}" targets)
  metasrv_plant_mutants(${targets})
endif()
