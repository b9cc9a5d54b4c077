#include "io/real/daemon/file_writers.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <set>
#include <utility>

#include "io/mutex.h"

namespace metasrv::io {
namespace {

// A watch descriptor, and the name of a file in that directory. The name is empty if the file itself is watched.
using Watched = std::pair<int, std::string>;

class Writers {
 public:
  // The directory shows the writer of a file that is created anew. The file itself is watched too, because one that is
  // mounted into a container is written through another directory.
  [[nodiscard]] std::array<Watched, 2> Watch(const std::string& path) const {
    constexpr std::uint32_t kEvents = IN_MODIFY | IN_CLOSE_WRITE | IN_MOVE | IN_DELETE | IN_EXCL_UNLINK;
    std::error_code error;  // a failed call returns an empty path, which cannot be watched
    const std::filesystem::path file = std::filesystem::canonical(path, error);
    return {Watched{inotify_add_watch(inotify_, file.parent_path().c_str(), kEvents), file.filename()},
            Watched{inotify_add_watch(inotify_, file.c_str(), kEvents), ""}};
  }

  [[nodiscard]] bool HasWriter(const Watched& file) {
    const io::MutexLock lock(mutex_);
    ReadEvents();
    return written_.contains(file);
  }

 private:
  void ReadEvents() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    std::array<char, 4096> buffer{};
    for (ssize_t size = 0; (size = read(inotify_, buffer.data(), buffer.size())) > 0;) {
      for (const char* next = buffer.data(); next < buffer.data() + size;) {
        inotify_event event{};
        std::memcpy(&event, next, sizeof event);
        const Watched file{event.wd, event.len == 0 ? "" : next + sizeof event};
        next += sizeof event + event.len;
        if ((event.mask & IN_MODIFY) != 0) {
          written_.insert(file);
        } else {
          written_.erase(file);
        }
        // The lost events may have closed a file, which would otherwise never be reloaded.
        if ((event.mask & IN_Q_OVERFLOW) != 0) written_.clear();
      }
    }
  }

  const int inotify_ = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  io::Mutex mutex_;
  std::set<Watched> written_ ABSL_GUARDED_BY(mutex_);
};

// The object is never destroyed, because a reload may run until the process exits.
Writers& ProcessWide() {
  static Writers& writers = *new Writers;
  return writers;
}

}  // namespace

void WatchWriters(const std::vector<std::string>& paths) { static_cast<void>(CheckNoWriter(paths)); }

std::expected<void, std::string> CheckNoWriter(const std::vector<std::string>& paths) {
  std::expected<void, std::string> checked;
  for (const std::string& path : paths) {
    const auto has_writer = [](const Watched& file) { return ProcessWide().HasWriter(file); };
    if (std::ranges::any_of(ProcessWide().Watch(path), has_writer))
      checked = std::unexpected(path + " is being written: a process has changed it and not closed it yet");
  }
  return checked;
}

}  // namespace metasrv::io
