#include "io/real/posix/standard_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/private_files.h"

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

std::unique_ptr<File> TakeStandardOutputFile() {
  struct stat found {};
  if (fstat(STDOUT_FILENO, &found) != 0 || !S_ISREG(found.st_mode)) return nullptr;
  // The call fails for a file of another user, and a share may ignore it.
  static_cast<void>(fchmod(STDOUT_FILENO, found.st_mode & S_IRWXU));
  WarnIfExposed(STDOUT_FILENO, "the file on standard output");
  if (found.st_size != 0 || (fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND) != 0) return nullptr;
  const int descriptor = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
  if (descriptor < 0) return nullptr;
  // Writes at an offset do not move the position that this process shares with its shell.
  static_cast<void>(std::atexit([] { lseek(STDOUT_FILENO, 0, SEEK_END); }));
  return AdoptFile(descriptor, "/dev/stdout");
}

}  // namespace metasrv::io
