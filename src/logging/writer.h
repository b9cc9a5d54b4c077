#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace metasrv::logging {

// The destination of log lines, such as a file. Only one thread uses it, and its methods may block indefinitely.
class LogTarget {
 public:
  virtual ~LogTarget() = default;
  // Writes one line and a line end. Returns whether that succeeded.
  virtual bool Write(std::string_view line, std::time_t now) = 0;
  // Reopens the destination after an operator has moved it away, as in log rotation.
  virtual void Reopen(std::time_t /*now*/) {}
};

// Writes lines on a thread of its own, so that a hanging target blocks no thread that logs (config-and-cli.md §6.12).
// spdlog's own background thread is not used, because process exit would wait for it. Thread-safe.
class LogWriter {
 public:
  // The size limit of the queue. Lines that arrive while it is full are dropped.
  static constexpr std::size_t kBytesMax = std::size_t{4} << 20U;

  // `format_lost` formats the line that reports the number of lost lines. That line is written when the target accepts
  // lines again.
  LogWriter(std::unique_ptr<LogTarget> target, std::function<std::string(std::uint64_t)> format_lost);
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  void Add(std::string line, std::time_t now);
  void Reopen(std::time_t now);

  // Stops accepting lines, and returns when all queued lines are written or `deadline` has passed.
  void Close(std::chrono::steady_clock::time_point deadline);

  // Waits until no writer of this process has queued lines, for at most `timeout`. Safe in a signal handler.
  static void WaitForAll(std::chrono::milliseconds timeout);

 private:
  struct Work;
  struct Shared;
  std::shared_ptr<Shared> shared_;  // shared with the thread, which outlives this object if the target hangs
};

}  // namespace metasrv::logging
