# Warnings for our own code; generated code is exempt. A newer compiler has new warnings, which must not stop a user's build.
option(METASRV_WERROR "Treat warnings as errors; for developers and CI" OFF)
add_library(metasrv_warnings INTERFACE)
target_compile_options(metasrv_warnings INTERFACE -Wall -Wextra $<$<BOOL:${METASRV_WERROR}>:-Werror> -Wnon-virtual-dtor -Wno-missing-field-initializers)
# Debian's Abseil includes <ciso646>, which libstdc++ answers with a #warning.
add_compile_options(-Wno-cpp)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(metasrv_warnings INTERFACE -Wshadow=compatible-local)
  # This heuristic reports most functions that take a temporary and return a reference.
  target_compile_options(metasrv_warnings INTERFACE -Wno-dangling-reference)
else()
  target_compile_options(metasrv_warnings INTERFACE -Wthread-safety)
endif()
