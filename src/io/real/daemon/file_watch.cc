#include "io/real/daemon/file_watch.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <utility>

#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::io {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::seconds kPollInterval{2};
// How long callers, and the destructor, wait for a reload in progress.
constexpr std::chrono::milliseconds kReloadTimeout{250};

}  // namespace

struct FileWatch::Shared {
  Shared(Reload with_reload, Warn with_warn) : reload(std::move(with_reload)), warn(std::move(with_warn)) {}
  ~Shared() {
    if (inotify >= 0) close(inotify);
  }
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;

  // Returns whether inotify has reported a change in the directories of the files since the last call.
  [[nodiscard]] bool HasFileEvents() const;
  // The body of the thread. It reloads on request and also periodically, because inotify may be unavailable, and misses
  // changes on network file systems.
  void Run();

  const Reload reload;
  const Warn warn;
  int inotify = -1;  // set before the thread starts

  Mutex mutex;
  std::condition_variable changed;
  std::string problem ABSL_GUARDED_BY(mutex);  // why the files on disk are unusable, or empty
  std::optional<SteadyClock::time_point> requested_at ABSL_GUARDED_BY(mutex);  // when the pending reload was requested
  bool has_deferred ABSL_GUARDED_BY(mutex) = false;                            // IsReloading last returned true
  bool stopping ABSL_GUARDED_BY(mutex) = false;
  bool ended ABSL_GUARDED_BY(mutex) = false;  // the thread has finished
};

// The directories are watched instead of the files, because a file may be replaced by a rename. Kubernetes even renames
// a directory into which the files link.
FileWatch::FileWatch(const std::vector<std::string>& urgent_files, Reload reload, Warn warn)
    : shared_(std::make_shared<Shared>(std::move(reload), std::move(warn))) {
  if (!urgent_files.empty()) shared_->inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  for (const std::string& file : urgent_files) {
    const std::string directory = std::filesystem::path(file).replace_filename(".");
    inotify_add_watch(shared_->inotify, directory.c_str(), IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE);
  }
  RunDetached("file-watch", [shared = shared_] { shared->Run(); });
}

FileWatch::~FileWatch() {
  MutexLock lock(shared_->mutex);
  shared_->stopping = true;
  shared_->changed.notify_all();
  shared_->changed.wait_for(lock, kReloadTimeout,
                            [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(shared_->mutex) { return shared_->ended; });
}

bool FileWatch::IsReloading() {
  Shared& watch = *shared_;
  const MutexLock lock(watch.mutex);
  // Callers that have waited for one reload do not wait for the next, so a busy directory cannot starve them.
  if (!watch.requested_at && !watch.has_deferred && watch.HasFileEvents()) {
    watch.requested_at = SteadyClock::now();
    watch.changed.notify_all();
  }
  watch.has_deferred = watch.requested_at && SteadyClock::now() < *watch.requested_at + kReloadTimeout;
  return watch.has_deferred;
}

std::optional<std::string> FileWatch::problem() {
  const MutexLock lock(shared_->mutex);
  return shared_->problem.empty() ? std::nullopt : std::optional(shared_->problem);
}

bool FileWatch::Shared::HasFileEvents() const {
  std::array<char, 4096> events;
  bool has_events = false;
  while (read(inotify, events.data(), events.size()) > 0) has_events = true;
  return has_events;
}

void FileWatch::Shared::Run() {
  std::string last_error;
  auto next_check = SteadyClock::now() + kPollInterval;
  MutexLock lock(mutex);
  while (true) {
    const bool is_requested = changed.wait_until(
        lock, next_check, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) { return stopping || requested_at; });
    if (stopping) break;
    lock.Unlock();
    const auto reloaded = reload();
    const std::string error = reloaded ? "" : reloaded.error();
    const auto now = SteadyClock::now();
    lock.Lock();
    if (is_requested) requested_at.reset();
    if (now < next_check) continue;
    next_check = now + kPollInterval;
    // Files are replaced one after the other, so only an error that lasts for two checks is reported.
    const bool is_new_result = error != last_error;
    last_error = error;
    if (is_new_result || problem == error) continue;
    problem = error;
    if (!error.empty()) warn(error + "; the ones before go on being used");
  }
  ended = true;
  changed.notify_all();
}

}  // namespace metasrv::io
