#include "logging/format.h"

#include <spdlog/pattern_formatter.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "common/escape.h"
#include "logging/filter.h"

namespace metasrv::logging {
namespace {

// The flags of a pattern for which spdlog has no equivalent.
class OwnFlag final : public spdlog::custom_flag_formatter {
 public:
  explicit OwnFlag(char flag) : flag_(flag) {}
  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<OwnFlag>(flag_);
  }

  void format(const spdlog::details::log_msg& record, const std::tm& time, spdlog::memory_buf_t& line) override {
    const auto out = std::back_inserter(line);
    const char* const level = ToString(static_cast<server::LogLevel>(record.level));
    const long minutes = std::labs(time.tm_gmtoff) / 60;
    if (flag_ == 'l') fmt::format_to(out, "{}", level);
    if (flag_ == 'L') fmt::format_to(out, "{:>5}", level);
    if (flag_ == '#') fmt::format_to(out, "{}", record.source.line);  // also 0
    // spdlog's own offset lags ten seconds behind a change to summer time.
    if (flag_ == 'z') fmt::format_to(out, "{}{:02}:{:02}", time.tm_gmtoff < 0 ? '-' : '+', minutes / 60, minutes % 60);
    if (flag_ != 'j') return;
    const nlohmann::json message = std::string(record.payload.begin(), record.payload.end());
    fmt::format_to(out, "{}", message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  }

 private:
  char flag_;
};

}  // namespace

std::unique_ptr<spdlog::formatter> MakeLogFormatter(std::string_view format) {
  const std::string time = "%Y-%m-%dT%H:%M:%S.%f%z";
  auto formatter = std::make_unique<spdlog::pattern_formatter>("%v", spdlog::pattern_time_type::local, "");
  for (const char flag : {'l', 'L', '#', 'z', 'j'}) formatter->add_flag<OwnFlag>(flag, flag);
  if (format == "text") formatter->set_pattern(time + " %L %n: %s:%# %v");
  if (format == "json")
    formatter->set_pattern(R"({"timestamp":")" + time + R"(","level":"%l","fields":{"message":%j}})");
  return formatter;
}

std::string FormatRecord(spdlog::formatter& formatter, const spdlog::details::log_msg& record) {
  spdlog::memory_buf_t line;
  formatter.format(record, line);
  return EscapeControls({line.data(), line.size()}, LineFeeds::kEscaped);
}

}  // namespace metasrv::logging
