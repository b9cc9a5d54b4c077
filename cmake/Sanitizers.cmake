# METASRV_SANITIZE: what every target of the project is instrumented with, for example "address,undefined".
set(METASRV_SANITIZE "" CACHE STRING "Sanitizers, comma-separated; empty for none")
if(METASRV_SANITIZE)
  add_compile_options(-fsanitize=${METASRV_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_compile_options(-fsanitize-ignorelist=${CMAKE_CURRENT_LIST_DIR}/ubsan_ignore.txt)
  add_link_options(-fsanitize=${METASRV_SANITIZE} -fuse-ld=lld)
endif()
if(METASRV_SANITIZE STREQUAL "thread")
  # With this macro, protobuf's headers add members to a map field that Debian's compiled library lacks.
  add_compile_options(-U__SANITIZE_THREAD__)
endif()
