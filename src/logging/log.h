#pragma once

#include <expected>
#include <memory>
#include <source_location>
#include <string>
#include <string_view>
#include <vector>

#include "common/trace.h"
#include "config/config.h"
#include "logging/filter.h"

namespace metasrv::logging {

// Opens the sinks that the configuration asks for; until then, and after CloseLog, records are dropped.
// New log files follow `umask`, even if that of the process is stricter.
// Errors: the log directory or file cannot be made.
[[nodiscard]] std::expected<void, std::string> OpenLog(const config::Config& config, unsigned umask = 077);

// Has the log file opened again (SIGHUP).
void ReopenLog();

// Waits until everything is written, but not for ever for a sink that hangs, and closes the sinks.
void CloseLog();

// Waits like CloseLog and closes nothing, for a process that dies at once. Safe in a signal handler.
void AwaitLog();

// Has one record of this program written in the background. Thread-safe, and never waits for a sink.
void Log(server::LogLevel level, std::string_view message,
         std::source_location where = std::source_location::current());

// Returns the last records from `INFO` up, whatever the sinks take, without the audit trail and the texts of clients.
[[nodiscard]] std::vector<std::string> RecentLog();

// Whether any sink takes such records of this program. Thread-safe, and costs nothing.
[[nodiscard]] bool LogTakes(server::LogLevel level);

inline void LogInfo(std::string_view message, std::source_location where = std::source_location::current()) {
  Log(server::LogLevel::kInfo, message, where);
}
inline void LogWarn(std::string_view message, std::source_location where = std::source_location::current()) {
  Log(server::LogLevel::kWarn, message, where);
}
inline void LogError(std::string_view message, std::source_location where = std::source_location::current()) {
  Log(server::LogLevel::kError, message, where);
}

// A record of the audit trail. It names users and their addresses, so it goes to a private file of its own. An output
// that takes warnings also takes such records at LogLevel::kInfo.
void LogAudit(server::LogLevel level, std::string_view message,
              std::source_location where = std::source_location::current());

// Writes what happens inside the node to the log, as its consensus engine's records.
[[nodiscard]] std::unique_ptr<TraceSink> MakeLogTraceSink();

}  // namespace metasrv::logging
