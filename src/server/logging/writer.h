#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace metasrv::server {

// Where the lines of a log end. One thread uses it, and may be held up there for ever.
class LogTarget {
 public:
  virtual ~LogTarget() = default;
  // Writes one line and its end. Returns whether that succeeded.
  virtual bool Write(std::string_view line, std::time_t now) = 0;
  // Begins anew after an operator moved away what was written.
  virtual void Reopen(std::time_t /*now*/) {}
};

// Writes lines on a thread of its own, so that a target that hangs holds up nobody (config-and-cli.md §6.12). spdlog
// has such a thread, too, but the end of the process would wait for it. Thread-safe.
class LogWriter {
 public:
  // Of lines that wait. One for which there is no room is lost.
  static constexpr std::size_t kBytesMax = std::size_t{4} << 20U;

  // `tell_lost` makes the line that says how many were lost, for when the target takes lines again.
  LogWriter(std::unique_ptr<LogTarget> target, std::function<std::string(std::uint64_t)> tell_lost);
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  void Add(std::string line, std::time_t now);
  void Reopen(std::time_t now);

  // Takes no more lines, and returns when all are written or `deadline` has come.
  void Close(std::chrono::steady_clock::time_point deadline);

  // Waits until no writer of this process has lines left, for at most `patience`. Safe in a signal handler.
  static void WaitForAll(std::chrono::milliseconds patience);

 private:
  struct Work;
  struct Shared;
  std::shared_ptr<Shared> shared_;  // with the thread, which a target may keep for longer than this lives
};

}  // namespace metasrv::server
