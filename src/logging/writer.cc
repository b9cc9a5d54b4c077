#include "logging/writer.h"

#include <atomic>
#include <condition_variable>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::logging {
namespace {

// The number of queued lines in all writers of the process.
std::atomic<std::size_t> queued_lines{0};

// The writer thread pauses this long after each batch, because waking it for every line would slow down the threads
// that log.
constexpr std::chrono::milliseconds kWriterPause{1};

struct QueuedLine {
  std::string text;
  std::time_t time;
};

}  // namespace

struct LogWriter::Work {
  std::optional<std::time_t> reopen;
  std::vector<QueuedLine> lines;
  std::size_t bytes = 0;
  std::uint64_t lost = 0;  // the number of lines that were dropped after `lines`

  [[nodiscard]] bool empty() const { return !reopen && lines.empty() && lost == 0; }
};

struct LogWriter::Shared {
  void Run();
  // Writes `todo`. Returns the number of lost lines that could not yet be reported to the target.
  std::uint64_t WriteOut(Work todo, std::uint64_t lost) const;

  std::unique_ptr<LogTarget> target;  // used only by the writer thread
  std::function<std::string(std::uint64_t)> format_lost;
  io::Mutex mutex;
  std::condition_variable changed;
  Work work ABSL_GUARDED_BY(mutex);
  bool closing ABSL_GUARDED_BY(mutex) = false;
  bool ended ABSL_GUARDED_BY(mutex) = false;
};

void LogWriter::Shared::Run() {
  std::uint64_t lost = 0;
  io::MutexLock lock(mutex);
  while (true) {
    changed.wait(lock, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) { return closing || !work.empty(); });
    if (work.empty()) break;
    Work todo = std::exchange(work, {});
    lock.Unlock();
    lost = WriteOut(std::move(todo), lost);
    lock.Lock();
    changed.wait_for(lock, kWriterPause, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) { return closing; });
  }
  lock.Unlock();
  target.reset();
  lock.Lock();
  ended = true;
  changed.notify_all();
}

std::uint64_t LogWriter::Shared::WriteOut(Work todo, std::uint64_t lost) const {
  if (todo.reopen) target->Reopen(*todo.reopen);
  for (const QueuedLine& line : todo.lines) {
    if (!target->Write(line.text, line.time)) ++lost;
    --queued_lines;
  }
  lost += todo.lost;
  return lost > 0 && target->Write(format_lost(lost), std::time(nullptr)) ? 0 : lost;
}

LogWriter::LogWriter(std::unique_ptr<LogTarget> target, std::function<std::string(std::uint64_t)> format_lost)
    : shared_(std::make_shared<Shared>()) {
  shared_->target = std::move(target);
  shared_->format_lost = std::move(format_lost);
  io::RunDetached("log", [shared = shared_] { shared->Run(); });
}

LogWriter::~LogWriter() { Close({}); }

void LogWriter::Add(std::string line, std::time_t now) {
  const io::MutexLock lock(shared_->mutex);
  if (shared_->closing) return;
  Work& work = shared_->work;
  if (work.bytes >= kBytesMax) {
    ++work.lost;
    return;
  }
  work.bytes += sizeof(QueuedLine) + line.size();
  work.lines.push_back({std::move(line), now});
  ++queued_lines;
  if (work.lines.size() == 1) shared_->changed.notify_all();
}

void LogWriter::Reopen(std::time_t now) {
  const io::MutexLock lock(shared_->mutex);
  shared_->work.reopen = now;
  shared_->changed.notify_all();
}

void LogWriter::Close(std::chrono::steady_clock::time_point deadline) {
  io::MutexLock lock(shared_->mutex);
  shared_->closing = true;
  shared_->changed.notify_all();
  shared_->changed.wait_until(lock, deadline,
                              [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(shared_->mutex) { return shared_->ended; });
}

void LogWriter::WaitForAll(std::chrono::milliseconds timeout) {
  for (; queued_lines > 0 && timeout.count() > 0; --timeout) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

}  // namespace metasrv::logging
