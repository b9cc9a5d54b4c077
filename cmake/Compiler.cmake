# Both compilers use the standard library of GCC 16. The cross compiler may be one release behind, as conda-forge's is.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # By itself, Debian's clang would take the library of Debian's older GCC.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND g++ -print-file-name=libstdc++.so.6 OUTPUT_VARIABLE libstdcxx COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  cmake_path(GET libstdcxx PARENT_PATH libstdcxx_directory)
  add_compile_options(--gcc-install-dir=${gcc_directory})
  add_link_options(--gcc-install-dir=${gcc_directory} -L${libstdcxx_directory} LINKER:-rpath,${libstdcxx_directory})
elseif(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 AND NOT CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}, but the build needs GCC 16; scripts/install-toolchain installs it.")
endif()

# Timed waits must use the monotonic clock, or a step of the wall clock would prolong them. conda-forge's libstdc++ leaves
# that out, because it is configured for an older C library than Debian's.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
