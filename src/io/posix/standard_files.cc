#include "io/posix/standard_files.h"

#include <fcntl.h>
#include <unistd.h>

namespace metasrv::io {
namespace {

// This relies on open(2) returning the lowest free descriptor.
void ReserveIfClosed(int file, int mode) {
  if (fcntl(file, F_GETFD) == -1) static_cast<void>(open("/dev/null", mode));
}

}  // namespace

void ReserveClosedStandardFiles() {
  ReserveIfClosed(STDIN_FILENO, O_WRONLY);
  ReserveIfClosed(STDOUT_FILENO, O_RDONLY);
  ReserveIfClosed(STDERR_FILENO, O_RDONLY);
}

}  // namespace metasrv::io
