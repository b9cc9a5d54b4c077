// The default configuration advertises the machine's host name, which may be invalid. This definition overrides the C
// library's gethostname in the test program, so that no test depends on the real name.
#include <unistd.h>

#include <cstring>

// NOLINTNEXTLINE(readability-identifier-naming, readability-inconsistent-declaration-parameter-name)
extern "C" int gethostname(char* name, size_t size) noexcept {
  std::strncpy(name, "test-host", size);
  return 0;
}
