#include "io/real/posix/paced_deletion.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>

#include "io/real/posix/disk_pacer.h"

namespace metasrv::io {
namespace {

constexpr off_t kStepBytes = off_t{1} << 20U;
constexpr std::uint64_t kAmpleFreeBytes = std::uint64_t{2} << 30U;

bool HasAmpleSpace(int descriptor) {
  struct statvfs found {};
  return fstatvfs(descriptor, &found) == 0 && std::uint64_t{found.f_bavail} * found.f_frsize >= kAmpleFreeBytes;
}

// The kernel grants a write lease only to the sole open descriptor of a file. It would announce a conflicting open with
// SIGIO, which ends the process, whereas SIGURG is ignored.
bool IsSoleDescriptor(int descriptor) {
  return fcntl(descriptor, F_SETSIG, SIGURG) == 0 && fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0 &&
         fcntl(descriptor, F_SETLEASE, F_UNLCK) == 0;
}

// A journaling file system discards the blocks when it commits, hence the fsync of each step.
void TruncateInSteps(int descriptor) {
  struct stat file {};
  if (fstat(descriptor, &file) != 0 || file.st_nlink != 0 || !IsSoleDescriptor(descriptor)) return;
  for (off_t size = file.st_size - kStepBytes; size > 0; size -= kStepBytes) {
    if (!DiskPacer::Get().IsLogBusy() || !HasAmpleSpace(descriptor)) return;
    DiskPacer::Get().AwaitTurn();
    if (ftruncate(descriptor, size) != 0 || fsync(descriptor) != 0) return;
  }
}

}  // namespace

PacedDeletion::PacedDeletion(const std::string& path) {
  struct stat file {};
  if (!DiskPacer::Get().IsLogBusy() || lstat(path.c_str(), &file) != 0) return;
  if (!S_ISREG(file.st_mode) || file.st_nlink != 1 || file.st_size <= kStepBytes) return;
  work_.emplace(CommitDelay::kDeletion);
  descriptor_ = open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
}

PacedDeletion::~PacedDeletion() {
  if (descriptor_ < 0) return;
  TruncateInSteps(descriptor_);
  close(descriptor_);
}

}  // namespace metasrv::io
