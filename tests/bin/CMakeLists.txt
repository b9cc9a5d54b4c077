# Sanitizers bring their own allocator.
if(NOT METASRV_SANITIZE)
  metasrv_test(NAME bin_allocator_test SOURCES allocator_test.cc "${PROJECT_SOURCE_DIR}/src/bin/large_pages.cc" DEPS metasrv_malloc)
  # A deadlock in the allocator also stops GoogleTest, so only this timeout reports it.
  set_tests_properties(bin_allocator_test PROPERTIES TIMEOUT 60)
endif()
