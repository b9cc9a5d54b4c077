#include "io/real/posix/private_files.h"

#include <sys/stat.h>

#include <atomic>
#include <cstdio>
#include <set>

#include "io/mutex.h"

namespace metasrv::io {
namespace {

constexpr mode_t kRightsOfOthers = S_IRWXG | S_IRWXO;

std::atomic<bool> are_new_files_private = false;

void WarnOfMode(const struct stat& found, const std::string& path) {
  static Mutex mutex;
  static std::set<dev_t> warned;
  if ((found.st_mode & kRightsOfOthers) == 0) return;
  if (const MutexLock lock(mutex); !warned.insert(found.st_dev).second) return;
  std::fprintf(stderr,
               "WARN: %s could not be made private, and has the mode %04o, so other users may read the credentials in "
               "it: mount its file system for one user only, or write to another one\n",
               path.c_str(), found.st_mode & (S_IRWXU | kRightsOfOthers));
}

}  // namespace

void KeepNewFilesPrivate() {
  umask(kRightsOfOthers);
  are_new_files_private = true;
}

void WarnIfExposed(int descriptor, const std::string& path) {
  if (struct stat found{}; fstat(descriptor, &found) == 0) WarnOfMode(found, path);
}

void WarnIfDirectoryIsExposed(const std::string& path) {
  if (struct stat found{}; are_new_files_private && stat(path.c_str(), &found) == 0) WarnOfMode(found, path);
}

}  // namespace metasrv::io
