#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "common/trace.h"
#include "server/logger.h"

namespace metasrv::server {

// A thread-safe Logger that keeps its lines for a test to inspect.
class RecordingLog final : public Logger {
 public:
  explicit RecordingLog(LogLevel level = LogLevel::kInfo) : level_(level) {}

  [[nodiscard]] bool IsEnabled(LogLevel level) const override { return level >= level_; }
  [[nodiscard]] std::vector<std::string> lines() const {
    const std::lock_guard lock(mutex_);
    return lines_;
  }

 private:
  void Write(LogLevel /*level*/, std::string_view message, Where /*where*/) override {
    const std::lock_guard lock(mutex_);
    lines_.emplace_back(message);
  }
  void WriteAudit(LogLevel /*level*/, std::string_view message, Where where) override {
    Write(LogLevel::kWarn, message, where);
  }

  const LogLevel level_;
  mutable std::mutex mutex_;
  std::vector<std::string> lines_;
};

class NullTrace final : public TraceSink {
 public:
  void Emit(NodeId /*node*/, const TraceEvent& /*event*/) override {}
};

}  // namespace metasrv::server
