# Both compilers use the standard library of GCC 16. The cross compiler may be one release behind, as conda-forge's is.
set(gcc "${CMAKE_CXX_COMPILER}")
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # By itself, Debian's clang would take the library of Debian's older GCC.
  set(gcc g++)
  execute_process(COMMAND ${gcc} -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  add_compile_options(--gcc-install-dir=${gcc_directory})
  add_link_options(--gcc-install-dir=${gcc_directory})
elseif(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 AND NOT CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}, but the build needs GCC 16. "
                      "With micromamba on the PATH, `${PROJECT_SOURCE_DIR}/scripts/install-toolchain` installs it for scripts/build. "
                      "To run CMake yourself, then run `. ${PROJECT_SOURCE_DIR}/scripts/toolchain.sh`, and configure with --fresh.")
endif()

# A compiler that is not the system's has a newer runtime than the system. The programs find it in METASRV_COMPILER_RUNTIME, and installed ones
# in a copy at METASRV_INSTALLED_RUNTIME, so that they outlast the compiler. The cross build contains its runtime.
execute_process(COMMAND "${gcc}" -print-file-name=libstdc++.so OUTPUT_VARIABLE libstdcxx OUTPUT_STRIP_TRAILING_WHITESPACE
                COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH "${libstdcxx}" libstdcxx)
if(NOT CMAKE_CROSSCOMPILING AND NOT libstdcxx MATCHES "^(/usr)?/lib(64|/${CMAKE_LIBRARY_ARCHITECTURE})?/libstdc")
  cmake_path(GET libstdcxx PARENT_PATH METASRV_COMPILER_RUNTIME)
  set(METASRV_INSTALLED_RUNTIME lib/databend-meta)
  set(CMAKE_INSTALL_RPATH "$ORIGIN/../${METASRV_INSTALLED_RUNTIME}" "${METASRV_COMPILER_RUNTIME}")
  set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)
  # Otherwise CMake would pad the build's search path with an empty entry, which stands for the working directory.
  set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
  # The search path must outrank LD_LIBRARY_PATH, which may lead to an older runtime.
  add_link_options(LINKER:--disable-new-dtags)
endif()

# Timed waits must use the monotonic clock, or a step of the wall clock would prolong them. conda-forge's libstdc++ leaves
# that out, because it is configured for an older C library than Debian's.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
