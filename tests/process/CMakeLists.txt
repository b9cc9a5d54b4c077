# Sanitizers bring their own allocator.
if(NOT METASRV_SANITIZE)
  # A deadlock in the allocator also stops GoogleTest, so only this timeout reports it.
  metasrv_unit_tests(SOURCES "${PROJECT_SOURCE_DIR}/src/bin/large_pages.cc" DEPS metasrv_malloc PROPERTIES TIMEOUT 60)
else()
  metasrv_claim_test_files(allocator_test.cc)
endif()
