#include "io/real/log/log_mark.h"

#include <charconv>

namespace metasrv::io {
namespace {

constexpr std::string_view kMarkPrefix = "DURABLE";

// Takes "-" and a number off the front of `text`.
bool TakeNumber(std::string_view& text, std::uint64_t& number) {
  if (!text.starts_with('-')) return false;
  const auto [end, error] = std::from_chars(text.data() + 1, text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return error == std::errc();
}

}  // namespace

std::string NameOf(const LogMark& mark) {
  return std::string(kMarkPrefix) + "-" + std::to_string(mark.write) + "-" + std::to_string(mark.file_bytes);
}

std::optional<LogMark> ParseLogMark(std::string_view name) {
  if (!name.starts_with(kMarkPrefix)) return std::nullopt;
  name.remove_prefix(kMarkPrefix.size());
  LogMark mark;
  const bool is_mark = TakeNumber(name, mark.write) && TakeNumber(name, mark.file_bytes) && name.empty();
  return is_mark ? std::optional(mark) : std::nullopt;
}

}  // namespace metasrv::io
