#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <system_error>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/tally.h"
#include "io/clock.h"
#include "io/event_loop.h"
#include "io/mutex.h"
#include "io/real/posix/busy_poll.h"

struct epoll_event;

namespace metasrv::io {

// Receives the readiness events of a file descriptor, usually a socket.
class FileHandler {
 public:
  // `events` is an epoll event mask.
  virtual void OnReady(std::uint32_t events) = 0;

 protected:
  ~FileHandler() = default;
};

// Identifies a file descriptor that is registered with an EpollLoop; 0 is never used.
using WatchedFile = std::uint64_t;

// The event loop of a real node. The thread that calls Run() waits with epoll for file descriptors, tasks and timers.
// Each iteration, or turn, runs the handlers of ready descriptors, then tasks, then timers, and last the AtTurnEnd
// callbacks.
//
// Post and Stop may be called from any thread at any time while the object lives. All other methods may be called only
// on the loop's thread, or before Run().
class EpollLoop final : public EventLoop {
 public:
  // `clock` must outlive the loop. Throws std::system_error when the kernel refuses a descriptor, as std::thread does.
  explicit EpollLoop(const Clock& clock);
  ~EpollLoop();
  EpollLoop(const EpollLoop&) = delete;
  EpollLoop& operator=(const EpollLoop&) = delete;

  // Runs until Stop(), then destroys the pending tasks and timers on this thread. Requires: called once.
  void Run();
  // Makes Run() return after the task that is running. From now on tasks are dropped. Idempotent.
  void Stop();

  void Post(Closure task) override;
  TimerId RunAt(Instant at, Closure task) override;
  void Cancel(TimerId timer) override;

  // Calls `handler` in every turn in which one of `events` is ready (level-triggered), until Forget. Requires: Forget
  // is called before the file is closed. Errors: those of epoll_ctl(2), such as ENOSPC at fs.epoll.max_user_watches.
  [[nodiscard]] std::expected<WatchedFile, std::error_code> Watch(int file, std::uint32_t events, FileHandler& handler);
  // Replaces the watched events. After an error the old events stay in effect.
  [[nodiscard]] std::expected<void, std::error_code> Change(WatchedFile file, std::uint32_t events);
  // Stops watching `file`.
  void Forget(WatchedFile file);

  // Registers `task` permanently to run at the end of every turn. If it returns true, it has more work, and the next
  // turn starts without waiting.
  void AtTurnEnd(std::function<bool()> task) { turn_end_tasks_.push_back(std::move(task)); }

  // Lets the loop poll instead of sleeping while writes to the disk follow each other closely.
  void AllowBusyPoll() { poll_.emplace(); }
  // Reports the start of a log write, so that the loop can decide whether to poll.
  void NoteDiskWrite();

  // Returns the distribution of the turns' durations, excluding their wait for events. Thread-safe.
  [[nodiscard]] const DurationTally& turns() const { return turns_; }

 private:
  using TimerKey = std::pair<Instant, TimerId>;
  struct Watched {
    FileHandler* handler = nullptr;  // null: the slot is free
    int file = -1;
    std::uint32_t uses = 0;  // counts the uses of this slot, so that events of an earlier file are recognized
  };

  void Wake() const;
  // Waits for events, and calls the handlers of the files that are ready.
  void WaitForWork();
  // Returns how long the loop may sleep. Requires: `mutex_` is held.
  [[nodiscard]] Duration WaitTimeout() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the number of events that were stored in `ready`.
  [[nodiscard]] int WaitForFiles(std::span<epoll_event> ready, Duration timeout);
  void RunTasks();
  void RunDueTimers();
  void EndTurn();
  void DropEverything();

  const Clock& clock_;
  int epoll_ = -1;
  int event_ = -1;  // the eventfd that wakes the loop

  Mutex mutex_;
  std::vector<Closure> mailbox_ ABSL_GUARDED_BY(mutex_);  // posted tasks
  bool sleeping_ ABSL_GUARDED_BY(mutex_) = false;         // true: Post must wake the loop
  std::atomic<bool> stopped_ = false;                     // written under the mutex, so that no wake-up is lost

  // Only the loop's thread uses the following members.
  std::vector<Closure> batch_;          // the tasks of the current turn
  std::map<TimerKey, Closure> timers_;  // timers with equal deadlines run in the order of their creation
  std::unordered_map<TimerId, Instant> timer_times_;
  TimerId last_timer_ = 0;
  std::vector<Watched> files_;
  std::vector<std::uint32_t> free_files_;
  std::vector<std::function<bool()>> turn_end_tasks_;
  bool has_more_ = false;  // an AtTurnEnd callback of the last turn has work left
  Instant turn_began_;
  DurationTally turns_;
  std::optional<BusyPoll> poll_;  // nullopt: busy polling is disabled
};

}  // namespace metasrv::io
