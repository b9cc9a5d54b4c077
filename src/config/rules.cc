#include "config/rules.h"

#include <absl/strings/str_split.h>
#include <algorithm>
#include <filesystem>
#include <ranges>
#include <utility>

#include "common/escape.h"
#include "common/parse.h"
#include "common/result.h"
#include "common/units.h"
#include "common/utf8.h"
#include "config/config.h"

namespace metasrv::config {
namespace {

constexpr std::size_t kHeaderBytesMax = 4096;
constexpr std::string_view kNotInLines("\r\n\0", 3);

}  // namespace

std::string Shown(const std::string& value) { return "`" + Printable(value) + "`"; }

CheckedText GrpcListenText(const std::string& text) {
  if (text.empty()) return std::unexpected("an address is missing; write <ip>:<port>, or remove the setting");
  return LineText(NormalListenAddress(text).value_or(text));
}

CheckedText HeaderText(const std::string& text) {
  if (!std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) {
    return std::unexpected(
        "it travels in a header, which holds ASCII letters, digits, punctuation and blanks only; is there a line end "
        "or an accented letter in it?");
  }
  if (text.size() > kHeaderBytesMax) {
    return std::unexpected("it travels in a header, and may have at most " + std::to_string(kHeaderBytesMax) +
                           " bytes");
  }
  return text;
}

CheckedText Utf8Text(const std::string& text) {
  if (!IsUtf8(text)) return std::unexpected("this is not UTF-8; is the terminal set to another encoding?");
  return text;
}

CheckedText LineText(const std::string& text) {
  if (text.find_first_of(kNotInLines) != std::string::npos) {
    return std::unexpected(
        "there is a line end or a zero byte in it; write it without, and save the file that it comes from with the "
        "line ends of Unix");
  }
  return text;
}

CheckedText DataDirectoryText(const std::string& text) {
  std::error_code error;
  if (!text.contains('\0') && std::filesystem::is_directory(text, error)) return text;
  return LineText(text);
}

CheckedText DurationText(const std::string& text) {
  RETURN_IF_ERROR(ParseDuration(text));
  return text;
}

CheckedText TrimmedText(const std::string& text) { return Trimmed(text); }

CheckedText IfEmptyText(const std::string& text) {
  if (text == "start" || text == "refuse" || text == "restore") return text;
  return std::unexpected(Shown(text) + " is none of `start`, `refuse` and `restore`");
}

CheckedText SizeText(const std::string& text) {
  RETURN_IF_ERROR(ParseSize(text));
  return text;
}

std::string FirstLine(const std::string& text) { return text.substr(0, text.find_first_of("\r\n")); }

std::string Trimmed(const std::string& text) { return std::string(TrimSpace(text)); }

std::vector<std::string> SplitList(const std::string& text) {
  std::vector<std::string> items = absl::StrSplit(text, ',', absl::SkipWhitespace());
  for (std::string& item : items) item = Trimmed(item);
  return items;
}

std::string RepairAdvertisedHost(const std::string& text) {
  const std::string host = Trimmed(text);
  return host.empty() ? DefaultConfig().raft.raft_advertise_host : host;
}

}  // namespace metasrv::config
