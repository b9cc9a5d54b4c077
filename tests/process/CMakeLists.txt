# Sanitizers replace the allocator, so sanitized builds leave these tests out.
if(NOT METASRV_SANITIZE)
  # A deadlock in the allocator also stops GoogleTest, so only this timeout reports it.
  metasrv_unit_tests(DEPS metasrv_malloc metasrv_process PROPERTIES TIMEOUT 600)
else()
  metasrv_claim_test_files(allocator_test.cc profiler_test.cc)
endif()
