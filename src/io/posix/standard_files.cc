#include "io/posix/standard_files.h"

#include <fcntl.h>
#include <unistd.h>

namespace metasrv::io {
namespace {

// A new file gets the lowest number that is free.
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
