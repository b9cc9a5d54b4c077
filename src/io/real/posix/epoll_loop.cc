#include "io/real/posix/epoll_loop.h"

#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>

#include "common/check.h"

namespace metasrv::io {
namespace {

constexpr std::int64_t kMicrosPerSecond = 1'000'000;
constexpr std::int64_t kNanosPerMicro = 1'000;
// The loop sleeps at most this long, which bounds the delay after a failed wake-up.
constexpr Duration kLongestWait = Duration::Seconds(1);
constexpr std::size_t kEventsPerTurn = 256;
constexpr std::array kTurnMillis = {1, 2, 5, 10, 20, 50, 100, 200, 500, 1000};

// Waits with epoll_pwait2, which has a precise timeout (Linux 5.11), or else with epoll_wait, in whole milliseconds.
// Older container runtimes do not know epoll_pwait2, and return EPERM.
int Wait(int epoll, std::span<epoll_event> events, Duration timeout) {
  const auto count = static_cast<int>(events.size());
  static std::atomic<bool> has_precision = true;
  if (has_precision) {
    const timespec time{timeout.micros() / kMicrosPerSecond, timeout.micros() % kMicrosPerSecond * kNanosPerMicro};
    const int ready = epoll_pwait2(epoll, events.data(), count, &time, nullptr);
    if (ready >= 0 || errno == EINTR) return ready;
    if (errno == ENOSYS || errno == EPERM) has_precision = false;
  }
  return epoll_wait(epoll, events.data(), count, static_cast<int>((timeout.micros() + 999) / 1000));
}

std::expected<void, std::error_code> Control(int epoll, int operation, int file, std::uint32_t events, WatchedFile id) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = id;
  if (epoll_ctl(epoll, operation, file, &event) == 0) return {};
  return std::unexpected(std::error_code(errno, std::generic_category()));
}

}  // namespace

EpollLoop::EpollLoop(const Clock& clock) : clock_(clock), epoll_(epoll_create1(EPOLL_CLOEXEC)), turns_(kTurnMillis) {
  if (epoll_ >= 0) event_ = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  // The eventfd is edge-triggered, so the loop never has to read its counter.
  if (event_ >= 0 && Control(epoll_, EPOLL_CTL_ADD, event_, EPOLLIN | EPOLLET, 0)) return;
  const int error = errno;
  if (event_ >= 0) close(event_);
  if (epoll_ >= 0) close(epoll_);
  throw std::system_error(error, std::generic_category(),
                          "cannot create an event loop (check the limit of open files and fs.epoll.max_user_watches)");
}

EpollLoop::~EpollLoop() {
  close(event_);
  close(epoll_);
}

void EpollLoop::Run() {
  while (!stopped_) {
    WaitForWork();
    RunTasks();
    RunDueTimers();
    EndTurn();
  }
  DropEverything();
}

void EpollLoop::Stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  Wake();
}

// If the write fails, the loop still wakes within kLongestWait.
void EpollLoop::Wake() const { static_cast<void>(eventfd_write(event_, 1)); }

void EpollLoop::Post(Closure task) {
  // A dropped task is destroyed after the lock is released, because its destructor may call Post again.
  bool wake = false;
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    mailbox_.push_back(std::move(task));
    wake = std::exchange(sleeping_, false);
  }
  if (wake) Wake();
}

// --- Timers

TimerId EpollLoop::RunAt(Instant at, Closure task) {
  const TimerId id = ++last_timer_;
  timers_.emplace(TimerKey{at, id}, std::move(task));
  timer_times_.emplace(id, at);
  return id;
}

void EpollLoop::Cancel(TimerId timer) {
  const auto found = timer_times_.find(timer);
  if (found == timer_times_.end()) return;
  const auto dropped = timers_.extract(TimerKey{found->second, timer});
  timer_times_.erase(found);
}

// --- Files

std::expected<WatchedFile, std::error_code> EpollLoop::Watch(int file, std::uint32_t events, FileHandler& handler) {
  if (free_files_.empty()) {
    free_files_.push_back(static_cast<std::uint32_t>(files_.size()));
    files_.emplace_back();
  }
  const std::uint32_t slot = free_files_.back();
  Watched& watched = files_[slot];
  const WatchedFile id = std::uint64_t{++watched.uses} << 32U | slot;
  auto added = Control(epoll_, EPOLL_CTL_ADD, file, events, id);
  // A failed Forget has left its registration behind.
  if (!added && added.error() == std::errc::file_exists) added = Control(epoll_, EPOLL_CTL_MOD, file, events, id);
  if (!added) return std::unexpected(added.error());
  free_files_.pop_back();
  watched.handler = &handler;
  watched.file = file;
  return id;
}

std::expected<void, std::error_code> EpollLoop::Change(WatchedFile file, std::uint32_t events) {
  return Control(epoll_, EPOLL_CTL_MOD, files_[file & UINT32_MAX].file, events, file);
}

void EpollLoop::Forget(WatchedFile file) {
  const auto slot = static_cast<std::uint32_t>(file);
  Watched& watched = files_[slot];
  CHECK_EQ(watched.uses, static_cast<std::uint32_t>(file >> 32U));
  // After an error WaitForWork ignores the events of the file, and closing the file ends its registration.
  static_cast<void>(Control(epoll_, EPOLL_CTL_DEL, watched.file, 0, file));
  watched.handler = nullptr;
  free_files_.push_back(slot);
}

// --- A turn

Duration EpollLoop::WaitTimeout() {
  if (has_more_ || !mailbox_.empty() || stopped_) return {};
  if (timers_.empty()) return kLongestWait;
  const Instant next = timers_.begin()->first.first;
  const Instant now = clock_.Now();
  return next <= now ? Duration() : std::min(next - now, kLongestWait);
}

void EpollLoop::NoteDiskWrite() {
  if (poll_) poll_->NoteWrite(clock_.Now());
}

// Busy-polls while BusyPoll allows it, and then sleeps. The loop yields the CPU to other threads between two polls.
int EpollLoop::WaitForFiles(std::span<epoll_event> ready, Duration timeout) {
  if (!poll_ || timeout == Duration()) return Wait(epoll_, ready, timeout);
  Instant now = clock_.Now();
  const Instant end = now + timeout;
  while (now < end && poll_->IsOn(now)) {
    if (const int count = Wait(epoll_, ready, Duration()); count != 0) return count;
    sched_yield();
    const Instant began = std::exchange(now, clock_.Now());
    poll_->NoteYield(began, now);
  }
  return Wait(epoll_, ready, std::max(end - now, Duration()));
}

void EpollLoop::WaitForWork() {
  std::array<epoll_event, kEventsPerTurn> ready;
  Duration timeout;
  {
    const MutexLock lock(mutex_);
    timeout = WaitTimeout();
    sleeping_ = timeout > Duration();
  }
  const int count = WaitForFiles(ready, timeout);
  turn_began_ = clock_.Now();
  {
    const MutexLock lock(mutex_);
    sleeping_ = false;
  }
  for (int i = 0; i < count && !stopped_; ++i) {
    const epoll_event& event = ready[static_cast<std::size_t>(i)];
    if (event.data.u64 == 0) continue;
    // An earlier handler may have closed this file, and another file may have reused its slot.
    const Watched& watched = files_[event.data.u64 & UINT32_MAX];
    if (watched.handler != nullptr && watched.uses == event.data.u64 >> 32U) watched.handler->OnReady(event.events);
  }
}

// Runs the posted tasks, including those that the file handlers of this turn have posted.
void EpollLoop::RunTasks() {
  {
    const MutexLock lock(mutex_);
    batch_.swap(mailbox_);
  }
  for (Closure& task : batch_) {
    if (stopped_) break;
    // Destroy each task before the next one runs, because the next one may wait for the release of its captures.
    Closure current = std::move(task);
    current();
  }
  batch_.clear();
}

void EpollLoop::RunDueTimers() {
  if (timers_.empty()) return;
  // The clock is read only once, so a timer that reschedules itself for "now" waits for the next turn and cannot starve
  // the tasks.
  const TimerKey limit{clock_.Now(), last_timer_};
  while (!timers_.empty() && timers_.begin()->first <= limit && !stopped_) {
    auto due = timers_.extract(timers_.begin());
    timer_times_.erase(due.key().second);
    due.mapped()();
  }
}

void EpollLoop::EndTurn() {
  has_more_ = false;
  for (const auto& task : turn_end_tasks_) has_more_ |= !stopped_ && task();
  turns_.Add(clock_.Now() - turn_began_);
}

void EpollLoop::DropEverything() {
  std::vector<Closure> tasks;
  {
    const MutexLock lock(mutex_);
    tasks.swap(mailbox_);
  }
  batch_.clear();
  timer_times_.clear();
  timers_.clear();
}

}  // namespace metasrv::io
