#include "io/posix/epoll_loop.h"

#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>

#include "common/check.h"
#include "io/posix/thread_name.h"

namespace metasrv::io {
namespace {

constexpr std::int64_t kMicrosPerSecond = 1'000'000;
constexpr std::int64_t kNanosPerMicro = 1'000;
constexpr Duration kLongestWait = Duration::Seconds(3600);
constexpr std::size_t kEventsPerTurn = 256;

// With the precision of the clock where the kernel has that (Linux 5.11), else in whole milliseconds. Older container
// runtimes do not know the call, and answer EPERM.
int Wait(int epoll, std::span<epoll_event> events, Duration patience) {
  const auto count = static_cast<int>(events.size());
  static std::atomic<bool> has_precision = true;
  if (has_precision) {
    const timespec time{patience.micros() / kMicrosPerSecond, patience.micros() % kMicrosPerSecond * kNanosPerMicro};
    const int ready = epoll_pwait2(epoll, events.data(), count, &time, nullptr);
    if (ready >= 0 || (errno != ENOSYS && errno != EPERM)) return ready;
    has_precision = false;
  }
  return epoll_wait(epoll, events.data(), count, static_cast<int>((patience.micros() + 999) / 1000));
}

}  // namespace

EpollLoop::EpollLoop(const Clock& clock)
    : clock_(clock), epoll_(epoll_create1(EPOLL_CLOEXEC)), event_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  CHECK_GE(epoll_, 0);
  CHECK_GE(event_, 0);
  epoll_event event{};
  event.events = EPOLLIN | EPOLLET;  // each wake-up is an edge, so that nobody has to read it
  event.data.u64 = 0;
  CHECK_EQ(epoll_ctl(epoll_, EPOLL_CTL_ADD, event_, &event), 0);
}

EpollLoop::~EpollLoop() {
  close(event_);
  close(epoll_);
}

void EpollLoop::Run() {
  NameThisThread("meta-loop");
  while (!stopped_) {
    WaitForWork();
    RunTasks();
    RunDueTimers();
    EndTurn();
  }
  DropEverything();
}

void EpollLoop::Stop() {
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  CHECK_EQ(eventfd_write(event_, 1), 0);
}

void EpollLoop::Post(Task task) {
  // A dropped task is destroyed by the caller's frame, after the lock: its destructor may post again.
  bool wake = false;
  {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    mailbox_.push_back(std::move(task));
    wake = std::exchange(sleeping_, false);
  }
  if (wake) CHECK_EQ(eventfd_write(event_, 1), 0);
}

// --- Timers

TimerId EpollLoop::RunAt(Instant at, Task task) {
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

WatchedFile EpollLoop::Watch(int file, std::uint32_t events, FileHandler& handler) {
  if (free_files_.empty()) {
    free_files_.push_back(static_cast<std::uint32_t>(files_.size()));
    files_.emplace_back();
  }
  const std::uint32_t place = free_files_.back();
  free_files_.pop_back();
  Watched& watched = files_[place];
  watched.handler = &handler;
  watched.file = file;
  ++watched.uses;
  epoll_event event{};
  event.events = events;
  event.data.u64 = std::uint64_t{watched.uses} << 32U | place;
  CHECK_EQ(epoll_ctl(epoll_, EPOLL_CTL_ADD, file, &event), 0);
  return event.data.u64;
}

void EpollLoop::Change(WatchedFile file, std::uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = file;
  CHECK_EQ(epoll_ctl(epoll_, EPOLL_CTL_MOD, files_[file & UINT32_MAX].file, &event), 0);
}

void EpollLoop::Forget(WatchedFile file) {
  const auto place = static_cast<std::uint32_t>(file);
  Watched& watched = files_[place];
  CHECK_EQ(watched.uses, static_cast<std::uint32_t>(file >> 32U));
  CHECK_EQ(epoll_ctl(epoll_, EPOLL_CTL_DEL, watched.file, nullptr), 0);
  watched.handler = nullptr;
  free_files_.push_back(place);
}

// --- A turn

Duration EpollLoop::Patience() {
  if (has_more_ || !mailbox_.empty() || stopped_) return {};
  if (timers_.empty()) return kLongestWait;
  const Instant next = timers_.begin()->first.first;
  const Instant now = clock_.Now();
  return next <= now ? Duration() : std::min(next - now, kLongestWait);
}

void EpollLoop::NoteDiskWrite() {
  if (poll_) poll_->NoteWrite(clock_.Now());
}

// Whoever else wants the processor gets it between two looks.
int EpollLoop::WaitForFiles(std::span<epoll_event> ready, Duration patience) {
  if (!poll_ || patience == Duration()) return Wait(epoll_, ready, patience);
  Instant now = clock_.Now();
  const Instant end = now + patience;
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
  Duration patience;
  {
    const std::lock_guard lock(mutex_);
    patience = Patience();
    sleeping_ = patience > Duration();
  }
  const int count = WaitForFiles(ready, patience);
  turns_.Begin(clock_.Now());
  {
    const std::lock_guard lock(mutex_);
    sleeping_ = false;
  }
  for (int i = 0; i < count && !stopped_; ++i) {
    const epoll_event& event = ready[static_cast<std::size_t>(i)];
    if (event.data.u64 == 0) continue;
    // An earlier handler may have closed this file, and its place may have been taken.
    const Watched& watched = files_[event.data.u64 & UINT32_MAX];
    if (watched.handler != nullptr && watched.uses == event.data.u64 >> 32U) watched.handler->OnReady(event.events);
  }
}

// Those that the handlers of this turn have posted are among them.
void EpollLoop::RunTasks() {
  {
    const std::lock_guard lock(mutex_);
    batch_.swap(mailbox_);
  }
  for (Task& task : batch_) {
    if (stopped_) break;
    // The task dies before the next one runs, as its captures may be what the next one waits for.
    Task current = std::move(task);
    current();
  }
  batch_.clear();
}

void EpollLoop::RunDueTimers() {
  if (timers_.empty()) return;
  // One reading of the clock: a timer that asks for "now" again waits for the next turn and cannot starve the tasks.
  const TimerKey limit{clock_.Now(), last_timer_};
  while (!timers_.empty() && timers_.begin()->first <= limit && !stopped_) {
    auto due = timers_.extract(timers_.begin());
    timer_times_.erase(due.key().second);
    due.mapped()();
  }
}

void EpollLoop::EndTurn() {
  has_more_ = false;
  for (const auto& task : turn_ends_) has_more_ |= !stopped_ && task();
  turns_.End(clock_.Now());
}

void EpollLoop::DropEverything() {
  std::vector<Task> tasks;
  {
    const std::lock_guard lock(mutex_);
    tasks.swap(mailbox_);
  }
  batch_.clear();
  timer_times_.clear();
  timers_.clear();
}

}  // namespace metasrv::io
