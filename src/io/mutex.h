#pragma once

#include <absl/base/thread_annotations.h>

#include <mutex>

// The standard mutex and lock with the annotations that libstdc++ lacks. With them, the preset `clang` refuses code
// that uses a field marked ABSL_GUARDED_BY without its mutex.
namespace metasrv::io {

class ABSL_LOCKABLE Mutex {
 private:
  friend class MutexLock;

  std::mutex mutex_;
};

// A std::condition_variable can wait with this lock. Its predicate then needs ABSL_EXCLUSIVE_LOCKS_REQUIRED.
class ABSL_SCOPED_LOCKABLE MutexLock : public std::unique_lock<std::mutex> {
 public:
  explicit MutexLock(Mutex& mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : unique_lock(mutex.mutex_) {}
  ~MutexLock() ABSL_UNLOCK_FUNCTION() = default;

  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { lock(); }
  void Unlock() ABSL_UNLOCK_FUNCTION() { unlock(); }

 private:
  using unique_lock::lock;
  using unique_lock::unlock;
};

}  // namespace metasrv::io
