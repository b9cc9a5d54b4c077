// The default configuration advertises the machine's host name, which may be invalid. This definition replaces the C
// library's in the test program, so that no test depends on that name.
#include <unistd.h>

#include <cstring>

// NOLINTNEXTLINE(readability-identifier-naming, readability-inconsistent-declaration-parameter-name)
extern "C" int gethostname(char* name, size_t size) noexcept {
  std::strncpy(name, "test-host", size);
  return 0;
}
