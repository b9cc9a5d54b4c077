#pragma once

#include <cstdint>
#include <source_location>
#include <string_view>

namespace metasrv::server {

// The levels are a scale, and may be compared. The numbers are spdlog's up to kError.
enum class LogLevel : std::uint8_t { kTrace, kDebug, kInfo, kWarn, kError, kOff };

// The interface through which a Server writes its log. Thread-safe, and never waits for a sink.
class Logger {
 public:
  using Where = std::source_location;

  virtual ~Logger() = default;
  // Returns whether any sink accepts records of `level`. This is cheap.
  [[nodiscard]] virtual bool IsEnabled(LogLevel level) const = 0;
  void Debug(std::string_view message, Where where = Where::current()) { Write(LogLevel::kDebug, message, where); }
  void Info(std::string_view message, Where where = Where::current()) { Write(LogLevel::kInfo, message, where); }
  void Warn(std::string_view message, Where where = Where::current()) { Write(LogLevel::kWarn, message, where); }
  void Error(std::string_view message, Where where = Where::current()) { Write(LogLevel::kError, message, where); }
  // Writes to the audit trail, whose records name users and their addresses.
  void Audit(LogLevel level, std::string_view message, Where where = Where::current()) {
    WriteAudit(level, message, where);
  }

 private:
  virtual void Write(LogLevel level, std::string_view message, Where where) = 0;
  virtual void WriteAudit(LogLevel level, std::string_view message, Where where) = 0;
};

}  // namespace metasrv::server
