#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "config/address.h"

namespace metasrv::config {

// The rules for the values of settings, in addition to those for addresses in address.h. A rule accepts an empty text
// if that means "not set", or if validate.cc refuses it with a released error message.

// The result of checking a value: its normal form. Errors: the cause and the remedy.
using CheckedText = std::expected<std::string, std::string>;

// How the value of a text setting is checked, and what happens if the check fails.
struct TextRule {
  enum class Unusable : std::uint8_t {
    kRefused,  // the configuration is refused, because every node needs the value
    kIgnored,  // the default applies, with a warning
    kKept,     // the value stays, with a warning; the code that needs it refuses it later
  };
  CheckedText (*check)(const std::string& text);
  // Set for a key that upstream accepts in more forms. It converts a text that fails `check` into its harmless
  // meaning, which is used with a warning.
  std::string (*repair)(const std::string& text) = nullptr;
  Unusable otherwise = Unusable::kRefused;  // applies if neither `check` nor `repair` succeeds
};

// The valid range of a numeric setting, and what happens to a value outside it.
struct Bounds {
  enum class Outside : std::uint8_t {
    kNearest,          // the nearer bound applies, or the default for 0; both with a warning
    kClampedSilently,  // clamped silently: the value means the same as the bound, but would overflow
    kRefused,
  };
  std::uint64_t min;
  std::uint64_t max;
  Outside outside = Outside::kNearest;
};

// Returns Printable(value) in backticks.
[[nodiscard]] std::string Shown(const std::string& value);

// Normalises the client port's address. A malformed address passes, because validate.cc refuses it with a released
// error message.
[[nodiscard]] CheckedText GrpcListenText(const std::string& text);

// Accepts text that fits into an HTTP/2 header: visible ASCII and spaces, up to a size limit.
[[nodiscard]] CheckedText HeaderText(const std::string& text);

// Accepts valid UTF-8, which strings in Protobuf and JSON require.
[[nodiscard]] CheckedText Utf8Text(const std::string& text);

// Accepts text without line ends and zero bytes. Files that were saved on Windows leave a carriage return after a
// value.
[[nodiscard]] CheckedText LineText(const std::string& text);

// Like LineText, but also accepts the name of any existing directory, because an earlier release may have created one
// with a line end in its name.
[[nodiscard]] CheckedText DataDirectoryText(const std::string& text);

// These accept a duration and a size in the syntax of units.h.
[[nodiscard]] CheckedText DurationText(const std::string& text);
[[nodiscard]] CheckedText SizeText(const std::string& text);

// Accepts every text, without the white space around it.
[[nodiscard]] CheckedText TrimmedText(const std::string& text);

// Accepts the values of `backup.if_empty`.
[[nodiscard]] CheckedText IfEmptyText(const std::string& text);

// Returns the text up to its first line end.
[[nodiscard]] std::string FirstLine(const std::string& text);
// Returns the text without leading and trailing white space.
[[nodiscard]] std::string Trimmed(const std::string& text);
// Splits the text at commas, trims the items, and drops empty ones.
[[nodiscard]] std::vector<std::string> SplitList(const std::string& text);
// Trims the host. An empty host becomes the machine's host name, which is also the default.
[[nodiscard]] std::string RepairAdvertisedHost(const std::string& text);

inline constexpr TextRule kLine{LineText, FirstLine};
inline constexpr TextRule kAdminAddress{NormalListenAddress, Trimmed};
inline constexpr TextRule kMetricAddress{NormalListenAddress, Trimmed, TextRule::Unusable::kKept};
inline constexpr TextRule kPeerAddress{NormalTarget, Trimmed, TextRule::Unusable::kKept};
inline constexpr TextRule kHostForClients{NormalHost, Trimmed, TextRule::Unusable::kIgnored};
inline constexpr TextRule kHostForPeers{NormalHost, RepairAdvertisedHost, TextRule::Unusable::kKept};
inline constexpr TextRule kRaftSecret{HeaderText, FirstLine, TextRule::Unusable::kKept};

}  // namespace metasrv::config
