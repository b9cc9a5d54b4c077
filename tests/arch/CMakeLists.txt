# The layers, enforced three ways, and headers that stand alone. Included after every layer has been declared.
#   link test      an empty program with the whole layer and only what it declared
#   symbol test    the object code of the pure layers asks for no clock, random device, thread, socket, file, environment
#   include test   the compiler's own dependency information lists no forbidden header
# Each has a negative twin that must fail, so that a blind test is noticed.
get_property(layers GLOBAL PROPERTY METASRV_LAYERS)
# server_api and server are not among them: their JSON library asks for the locale.
set(pure_layers common consensus net sm rpc lifecycle node io_sim server_access archive archive_writer)
# These reach files only through io/file_system.h.
set(file_system_layers io io_store io_real io_s3 io_objects stores restore backup_file client ctl ctl_init ctl_offline bench)

function(arch_test name)
  metasrv_add_test(${name} GROUP quick COMMAND ${ARGN})
endfunction()

# Headers without a .cc of their own are compiled alone; for the others the include test sees that x.cc reads x.h first.
# A unity batch defeats the second, so only the presets without batches pay for the first.
function(arch_lone_headers layer)
  get_property(directories GLOBAL PROPERTY METASRV_LAYER_DIRS_${layer})
  set(lone)
  foreach(directory ${directories})
    file(GLOB headers CONFIGURE_DEPENDS "${directory}/*.h")
    foreach(header ${headers})
      string(REGEX REPLACE "\\.h$" ".cc" twin "${header}")
      if(NOT EXISTS "${twin}")
        file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${header}")
        string(REPLACE "/" "_" unit "${path}")
        set(unit "${CMAKE_CURRENT_BINARY_DIR}/lone/${unit}.cc")
        file(CONFIGURE OUTPUT "${unit}" CONTENT "#include \"${header}\"\n")
        list(APPEND lone "${unit}")
      endif()
    endforeach()
  endforeach()
  if(lone)
    add_library(arch_headers_${layer} OBJECT ${lone})
    target_link_libraries(arch_headers_${layer} PRIVATE metasrv_warnings metasrv_${layer})
  endif()
endfunction()

foreach(layer ${layers})
  if(NOT METASRV_UNITY)
    arch_lone_headers(${layer})
  endif()
  get_target_property(type metasrv_${layer} TYPE)
  if(NOT type STREQUAL "STATIC_LIBRARY")
    continue()
  endif()
  add_executable(arch_link_${layer} fixtures/empty_main.cc)
  target_link_libraries(arch_link_${layer} PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,metasrv_${layer}>")
  arch_test(arch_link_${layer} arch_link_${layer})
  if(NOT METASRV_PRECOMPILE_FOR_LAYERS)
    arch_test(arch_includes_${layer} ${Python3_EXECUTABLE} check_includes.py "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" ${layer}
              metasrv_${layer} NEEDS metasrv_${layer})
  endif()
  if(layer IN_LIST pure_layers)
    arch_test(arch_symbols_${layer} ${Python3_EXECUTABLE} check_symbols.py $<TARGET_FILE:metasrv_${layer}> NEEDS metasrv_${layer})
  endif()
  if(layer MATCHES "^(model|sim_.*)$")
    arch_test(arch_symbols_${layer} ${Python3_EXECUTABLE} check_symbols.py --with-json $<TARGET_FILE:metasrv_${layer}> NEEDS metasrv_${layer})
  endif()
  # The stores and the offline commands run in the simulator too, but their threads share data.
  if(layer MATCHES "^(io_store|stores|restore|ctl_offline)$")
    set(allowed --with-locks --with-json)
    if(layer STREQUAL "ctl_offline")
      list(APPEND allowed --with-time-zones)  # for the times that users type
    endif()
    arch_test(arch_symbols_${layer} ${Python3_EXECUTABLE} check_symbols.py ${allowed} $<TARGET_FILE:metasrv_${layer}>
              NEEDS metasrv_${layer})
  endif()
  if(layer IN_LIST file_system_layers)
    get_property(directories GLOBAL PROPERTY METASRV_LAYER_DIRS_${layer})
    arch_test(arch_files_${layer} ${Python3_EXECUTABLE} check_file_access.py $<TARGET_FILE:metasrv_${layer}> ${directories} NEEDS metasrv_${layer})
  endif()
endforeach()

# The negative twins: selftest.py expects each fixture to be caught, kind by kind.
add_library(arch_bad_symbols STATIC fixtures/bad_symbols.cc)
add_library(arch_bad_include STATIC fixtures/bad_include.cc)
target_include_directories(arch_bad_include PRIVATE "${PROJECT_SOURCE_DIR}/src")
add_library(arch_bad_link STATIC fixtures/bad_link.cc)
arch_test(arch_selftest ${Python3_EXECUTABLE} selftest.py "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${CMAKE_CXX_COMPILER}"
          $<TARGET_FILE:arch_bad_symbols> $<TARGET_FILE:arch_bad_link> $<TARGET_FILE:metasrv_common>
          NEEDS arch_bad_symbols arch_bad_include arch_bad_link metasrv_common)

arch_test(arch_unity_batches ${Python3_EXECUTABLE} unity_batches_test.py)
