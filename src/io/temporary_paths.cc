#include "io/temporary_paths.h"

#include <algorithm>

#include "io/mutex.h"

namespace metasrv::io {
namespace {

// Nothing allocates under this mutex, because a thread that is refused memory takes it.
struct TemporaryPaths {
  Mutex mutex;
  std::list<std::string> paths ABSL_GUARDED_BY(mutex);
};

TemporaryPaths& AllTemporaryPaths() {
  static TemporaryPaths all;
  return all;
}

}  // namespace

void AddTemporaryPath(const std::string& path) {
  std::list<std::string> added = {path};
  TemporaryPaths& all = AllTemporaryPaths();
  const MutexLock lock(all.mutex);
  all.paths.splice(all.paths.end(), added);
}

void ForgetTemporaryPath(const std::string& path) {
  TemporaryPaths& all = AllTemporaryPaths();
  const MutexLock lock(all.mutex);
  if (const auto found = std::ranges::find(all.paths, path); found != all.paths.end()) all.paths.erase(found);
}

// Clang's analysis cannot express a mutex that stays locked for ever.
const std::list<std::string>& FreezeTemporaryPaths() ABSL_NO_THREAD_SAFETY_ANALYSIS {
  TemporaryPaths& all = AllTemporaryPaths();
  MutexLock lock(all.mutex);
  static_cast<void>(lock.release());
  return all.paths;
}

}  // namespace metasrv::io
