#include "logging/log.h"

#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <functional>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "common/result.h"
#include "config/start_check.h"
#include "io/real/host/directory_help.h"
#include "io/real/host/this_process.h"
#include "logging/file.h"
#include "logging/format.h"
#include "logging/recent.h"
#include "logging/writer.h"

namespace metasrv::logging {
namespace {

// Names that the default filter expects: ours, and the consensus engine's.
constexpr const char* kOwnSource = "databend_meta";
constexpr const char* kEngineSource = "openraft";
// How long the end of the process waits for sinks that hang.
constexpr std::chrono::seconds kPatience{2};

spdlog::level::level_enum ToSpdlog(server::LogLevel level) {
  return level == server::LogLevel::kOff ? spdlog::level::off : static_cast<spdlog::level::level_enum>(level);
}

std::string TellLost(const std::string& format, std::uint64_t lines) {
  const std::string text = std::to_string(lines) + " lines of this log were lost: they could not be written in time";
  return FormatRecord(*MakeLogFormatter(format), {{__FILE__, __LINE__, ""}, kOwnSource, spdlog::level::warn, text});
}

// Has its records written in the background.
class Sink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  Sink(const std::string& format, std::unique_ptr<LogTarget> target)
      : base_sink(MakeLogFormatter(format)), writer_(std::move(target), std::bind_front(TellLost, format)) {}

  LogWriter& writer() { return writer_; }

 protected:
  void sink_it_(const spdlog::details::log_msg& record) override {
    writer_.Add(FormatRecord(*formatter_, record), spdlog::log_clock::to_time_t(record.time));
  }
  void flush_() override {}

 private:
  LogWriter writer_;
};

class StderrTarget final : public LogTarget {
 public:
  bool Write(std::string_view line, std::time_t) override { return io::WriteToStandardError(std::string(line) + "\n"); }
};

// Each output has a filter of its own, so a kind of record has one logger for each output.
struct Loggers {
  void Add(const std::string& filter, const std::shared_ptr<Sink>& sink, const std::shared_ptr<Sink>& audit_sink) {
    const LogFilter levels(filter);
    own.emplace_back(kOwnSource, sink).set_level(ToSpdlog(levels.LevelOf(kOwnSource)));
    engine.emplace_back(kEngineSource, sink).set_level(ToSpdlog(levels.LevelOf(kEngineSource)));
    const server::LogLevel level = levels.LevelOf(kOwnSource);
    audit.emplace_back(kOwnSource, audit_sink)
        .set_level(ToSpdlog(level == server::LogLevel::kWarn ? server::LogLevel::kInfo : level));
    sinks.insert({sink, audit_sink});
    least = std::min(least, levels.LevelOf(kOwnSource));
  }

  std::set<std::shared_ptr<Sink>> sinks;
  std::vector<spdlog::logger> own;
  std::vector<spdlog::logger> engine;
  std::vector<spdlog::logger> audit;
  server::LogLevel least = server::LogLevel::kOff;  // the least severe level that one of `own` takes
};

// The loggers are replaced as a whole, together with `taken`. A record that is being written keeps the old ones alive.
std::shared_ptr<Loggers> loggers;
std::mutex loggers_mutex;
std::atomic<server::LogLevel> taken{server::LogLevel::kOff};  // their `least`, without the mutex

RecentRecords& Recent() {
  static RecentRecords& records = *new RecentRecords;  // never destroyed: threads may log until the process exits
  return records;
}

std::shared_ptr<Loggers> CurrentLoggers() {
  const std::lock_guard lock(loggers_mutex);
  return loggers;
}

// Returns the previous ones.
std::shared_ptr<Loggers> ReplaceLoggers(std::shared_ptr<Loggers> next) {
  const std::lock_guard lock(loggers_mutex);
  taken = next == nullptr ? server::LogLevel::kOff : next->least;
  return std::exchange(loggers, std::move(next));
}

void LogTo(std::vector<spdlog::logger>& outputs, server::LogLevel level, std::string_view message,
           std::source_location where) {
  const spdlog::source_loc location(where.file_name(), static_cast<int>(where.line()), where.function_name());
  for (spdlog::logger& logger : outputs) {
    logger.log(location, ToSpdlog(level), spdlog::string_view_t(message.data(), message.size()));
  }
}

void WarnOfBadItems(const char* key, const std::string& expression) {
  const LogFilter filter(expression);
  for (const std::string& item : filter.bad_items()) {
    LogWarn("`" + item + "` in `" + key + "` is not a log filter and was ignored");
  }
}

class LogTraceSink final : public TraceSink {
 public:
  void Emit(NodeId node, const TraceEvent& event) override {
    const auto current = CurrentLoggers();
    const server::LogLevel level = LevelOf(event.kind);
    const auto takes = [level](const spdlog::logger& output) { return output.should_log(ToSpdlog(level)); };
    if (current == nullptr || (level < server::LogLevel::kInfo && std::ranges::none_of(current->engine, takes))) return;
    std::string text = "id=" + std::to_string(node.value()) + " ";
    if (event.kind == TraceKind::kInfo || event.kind == TraceKind::kWarning) {
      text += event.text;
    } else if (event.kind == TraceKind::kSnapshotSendStarted) {  // in the words that runbooks look for
      text += "start to transmit snapshot via v004: target=" + std::to_string(event.a) +
              ", last_index=" + std::to_string(event.b);
    } else if (event.kind == TraceKind::kSnapshotSendEnded) {
      text +=
          (event.b == 1 ? "sent a snapshot to node " : "stopped sending a snapshot to node ") + std::to_string(event.a);
    } else if (event.kind == TraceKind::kSnapshotInstalled) {
      text += "installed a snapshot up to entry " + std::to_string(event.a);
    } else {
      text += ToString(event.kind);
      text += " " + std::to_string(event.a) + " " + std::to_string(event.b);
      if (!event.text.empty()) text += ": " + event.text;
    }
    Recent().Add(level, text);
    LogTo(current->engine, level, text, {});
  }

 private:
  static server::LogLevel LevelOf(TraceKind kind) {
    switch (kind) {
      case TraceKind::kWarning: return server::LogLevel::kWarn;
      case TraceKind::kInfo:
      case TraceKind::kSnapshotSendStarted:
      case TraceKind::kSnapshotSendEnded:
      case TraceKind::kSnapshotInstalled: return server::LogLevel::kInfo;
      case TraceKind::kCommitted:
      case TraceKind::kApplied:
      case TraceKind::kWriteHeld:
      case TraceKind::kSlowCommit:
      case TraceKind::kLeaseRead:
      case TraceKind::kLeaseMissed:
      case TraceKind::kVoteGranted: return server::LogLevel::kTrace;
      default: return server::LogLevel::kDebug;
    }
  }
};

}  // namespace

std::expected<void, std::string> OpenLog(const config::Config& config, unsigned umask) {
  auto opened = std::make_shared<Loggers>();
  if (config.log_file.on) {
    ASSIGN_OR_RETURN(const auto name, config::LogFileName(config));
    LogFileOptions options{config.log_file.dir, name, config.log_file.max_size, config.log_file.limit, umask};
    auto file = LogFile::Open(options, std::time(nullptr));
    if (!file)
      return std::unexpected(io::ExplainDirectory(config::NameOfLogDirectory(config), options.dir, file.error()));
    options.is_audit = true;
    opened->Add(config.log_file.level, std::make_shared<Sink>(config.log_file.format, std::move(*file)),
                std::make_shared<Sink>(config.log_file.format, std::make_unique<LogFile>(options)));
  }
  if (config.log_stderr.on) {
    const auto sink = std::make_shared<Sink>(config.log_stderr.format, std::make_unique<StderrTarget>());
    opened->Add(config.log_stderr.level, sink, sink);
  }
  ReplaceLoggers(std::move(opened));
  WarnOfBadItems("log.file.level", config.log_file.level);
  WarnOfBadItems("log.stderr.level", config.log_stderr.level);
  return {};
}

void ReopenLog() {
  const auto current = CurrentLoggers();
  if (current == nullptr) return;
  for (const auto& sink : current->sinks) sink->writer().Reopen(std::time(nullptr));
}

void CloseLog() {
  const auto current = ReplaceLoggers(nullptr);
  if (current == nullptr) return;
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  for (const auto& sink : current->sinks) sink->writer().Close(deadline);
}

void AwaitLog() { LogWriter::WaitForAll(kPatience); }

bool LogTakes(server::LogLevel level) { return level >= taken.load(std::memory_order_relaxed); }

void Log(server::LogLevel level, std::string_view message, std::source_location where) {
  Recent().Add(level, message);
  if (const auto current = CurrentLoggers()) LogTo(current->own, level, message, where);
}

std::vector<std::string> RecentLog() { return Recent().Lines(); }

void LogAudit(server::LogLevel level, std::string_view message, std::source_location where) {
  if (const auto current = CurrentLoggers()) LogTo(current->audit, level, message, where);
}

std::unique_ptr<TraceSink> MakeLogTraceSink() { return std::make_unique<LogTraceSink>(); }

}  // namespace metasrv::logging
