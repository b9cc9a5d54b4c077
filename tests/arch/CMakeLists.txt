# The layers, enforced three ways, and headers that stand alone. Included after every layer has been declared.
#   link test      an empty program with the whole layer and only what it declared
#   symbol test    the object code of the pure layers asks for no clock, random device, thread, socket, file, environment
#   include test   the compiler's own dependency information lists no forbidden header
# Each has a negative twin that must fail, so that a blind test is noticed.
get_property(layers GLOBAL PROPERTY METASRV_LAYERS)

function(arch_test name)
  metasrv_add_test(${name} GROUP quick COMMAND ${ARGN})
endfunction()

# Headers without a .cc of their own are compiled alone; for the others the include test sees that x.cc reads x.h first.
# A unity batch defeats the second, so only the presets without batches pay for the first.
function(arch_lone_headers name)
  get_property(headers TARGET metasrv_${name} PROPERTY SOURCES)
  list(FILTER headers INCLUDE REGEX "\\.h$")
  set(lone)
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
  if(lone)
    add_library(arch_headers_${name} OBJECT ${lone})
    target_link_libraries(arch_headers_${name} PRIVATE metasrv_warnings metasrv_${name})
  endif()
endfunction()

foreach(layer ${layers})
  string(REPLACE "/" "_" name ${layer})
  if(NOT METASRV_UNITY)
    arch_lone_headers(${name})
  endif()
  add_executable(arch_link_${name} fixtures/empty_main.cc)
  target_link_libraries(arch_link_${name} PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,metasrv_${name}>")
  arch_test(arch_link_${name} arch_link_${name})
  if(NOT METASRV_PRECOMPILE_FOR_LAYERS)
    arch_test(arch_includes_${name} ${Python3_EXECUTABLE} check_includes.py "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" ${layer}
              metasrv_${name} NEEDS metasrv_${name})
  endif()
  arch_test(arch_symbols_${name} ${Python3_EXECUTABLE} check_library.py ${layer} $<TARGET_FILE:metasrv_${name}> NEEDS metasrv_${name})
endforeach()
arch_test(arch_table ${Python3_EXECUTABLE} table_test.py)

# The negative twins: selftest.py expects each fixture to be caught, kind by kind.
add_library(arch_bad_symbols STATIC fixtures/bad_symbols.cc)
add_library(arch_bad_include STATIC fixtures/bad_include.cc)
target_include_directories(arch_bad_include PRIVATE "${PROJECT_SOURCE_DIR}/src")
add_library(arch_bad_link STATIC fixtures/bad_link.cc)
arch_test(arch_selftest ${Python3_EXECUTABLE} selftest.py "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${CMAKE_CXX_COMPILER}"
          $<TARGET_FILE:arch_bad_symbols> $<TARGET_FILE:arch_bad_link> $<TARGET_FILE:metasrv_common>
          NEEDS arch_bad_symbols arch_bad_include arch_bad_link metasrv_common)

arch_test(arch_unity_batches ${Python3_EXECUTABLE} unity_batches_test.py)
