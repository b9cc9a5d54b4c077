#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <system_error>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/tally.h"
#include "io/clock.h"
#include "io/event_loop.h"
#include "io/posix/busy_poll.h"

struct epoll_event;

namespace metasrv::io {

// Who waits for a file of the system: a socket, mostly.
class FileHandler {
 public:
  // `events` are those of epoll.
  virtual void OnReady(std::uint32_t events) = 0;

 protected:
  ~FileHandler() = default;
};

// Names a file that a loop watches; 0 is never used.
using WatchedFile = std::uint64_t;

// The event loop of a real node: whoever calls Run() lends it a thread, which waits for files, tasks and timers with
// epoll. A turn handles the files that are ready, then tasks, then timers, and last what has gathered meanwhile.
//
// Post and Stop may be called from any thread at any time while the object lives; everything else only on the loop, or
// before Run().
class EpollLoop final : public EventLoop {
 public:
  // `clock` must outlive the loop. Throws std::system_error when the kernel refuses a descriptor, as std::thread does.
  explicit EpollLoop(const Clock& clock);
  ~EpollLoop();
  EpollLoop(const EpollLoop&) = delete;
  EpollLoop& operator=(const EpollLoop&) = delete;

  // Goes on until Stop(); then destroys what has not run, on this thread, and returns. Requires: called once.
  void Run();
  // Makes Run() return after the task that is running. From now on tasks are dropped. Idempotent.
  void Stop();

  void Post(Task task) override;
  TimerId RunAt(Instant at, Task task) override;
  void Cancel(TimerId timer) override;

  // Calls `handler` as long as one of `events` holds, until Forget. Requires: Forget comes before the file is closed.
  // Errors: those of epoll_ctl(2), such as ENOSPC at fs.epoll.max_user_watches.
  [[nodiscard]] std::expected<WatchedFile, std::error_code> Watch(int file, std::uint32_t events, FileHandler& handler);
  // After an error the old events stay in effect.
  [[nodiscard]] std::expected<void, std::error_code> Change(WatchedFile file, std::uint32_t events);
  void Forget(WatchedFile file);

  // `task` runs at the end of every turn. True: there is more to do, so that the next turn does not wait. Not removed.
  void AtTurnEnd(std::function<bool()> task) { turn_ends_.push_back(std::move(task)); }

  // Lets the loop poll instead of sleeping while writes to the disk follow each other closely.
  void AllowBusyPoll() { poll_.emplace(); }
  // Such a write begins.
  void NoteDiskWrite();

  // How long the turns took, without their waiting. Thread-safe.
  [[nodiscard]] const DurationTally& turns() const { return turns_; }

 private:
  using TimerKey = std::pair<Instant, TimerId>;
  struct Watched {
    FileHandler* handler = nullptr;  // null: the place is free
    int file = -1;
    std::uint32_t uses = 0;  // tells the files apart that had this place
  };

  void Wake() const;
  // Calls the handlers of files that are ready.
  void WaitForWork();
  [[nodiscard]] Duration Patience();
  // Returns how many of `ready` it has filled.
  [[nodiscard]] int WaitForFiles(std::span<epoll_event> ready, Duration patience);
  void RunTasks();
  void RunDueTimers();
  void EndTurn();
  void DropEverything();

  const Clock& clock_;
  int epoll_ = -1;
  int event_ = -1;  // wakes the loop

  std::mutex mutex_;
  std::vector<Task> mailbox_;
  bool sleeping_ = false;              // under the mutex: a task must wake the loop
  std::atomic<bool> stopped_ = false;  // written under the mutex, so that no wake-up is lost

  // Of the loop.
  std::vector<Task> batch_;
  std::map<TimerKey, Task> timers_;  // equal times run in the order they were asked for
  std::unordered_map<TimerId, Instant> timer_times_;
  TimerId last_timer_ = 0;
  std::vector<Watched> files_;
  std::vector<std::uint32_t> free_files_;
  std::vector<std::function<bool()>> turn_ends_;
  bool has_more_ = false;  // left over from the last turn
  Instant turn_began_;
  DurationTally turns_;
  std::optional<BusyPoll> poll_;  // none: never
};

}  // namespace metasrv::io
