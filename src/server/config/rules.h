#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "server/config/address.h"

namespace metasrv::server {

// What the values of the settings must be like, beside the addresses of address.h. An empty text that means "not set",
// or that validate.cc refuses in published words, passes.

// The normal form of a text. Errors: the cause and the remedy.
using JudgedText = std::expected<std::string, std::string>;

struct TextRule {
  enum class Unusable : std::uint8_t {
    kRefused,  // every node needs the value
    kIgnored,  // the default applies
    kKept,     // the check of the code that needs the value refuses it
  };
  JudgedText (*check)(const std::string& text);
  // For a key that earlier releases accepted in more forms: the harmless meaning of an odd text, used with a warning.
  std::string (*repair)(const std::string& text) = nullptr;
  Unusable otherwise = Unusable::kRefused;
};

struct Bounds {
  enum class Outside : std::uint8_t {
    kNearest,       // the nearer bound applies, and for 0 the default; both with a warning
    kMeansTheSame,  // as the bound, and would overflow where it is used
    kRefused,
  };
  std::uint64_t min;
  std::uint64_t max;
  Outside outside = Outside::kNearest;
};

// Returns Printable(value) in backticks.
[[nodiscard]] std::string Shown(const std::string& value);

// The client port's address: one that is wrong is refused in published words.
[[nodiscard]] JudgedText GrpcListenText(const std::string& text);

// What travels in a header of HTTP/2: visible ASCII and blanks, and not more than headers may hold.
[[nodiscard]] JudgedText HeaderText(const std::string& text);

// What travels as a string of Protobuf or JSON.
[[nodiscard]] JudgedText Utf8Text(const std::string& text);

// What stands on one line: files that were saved on Windows leave a carriage return behind a value.
[[nodiscard]] JudgedText LineText(const std::string& text);

// A line, or the name of a directory that exists: a release may have created it with the line end in its name.
[[nodiscard]] JudgedText DataDirectoryText(const std::string& text);

// As units.h reads them.
[[nodiscard]] JudgedText DurationText(const std::string& text);
[[nodiscard]] JudgedText SizeText(const std::string& text);

[[nodiscard]] JudgedText IfEmptyText(const std::string& text);

// The text up to its first line end.
[[nodiscard]] std::string FirstLine(const std::string& text);
// Without leading and trailing white space.
[[nodiscard]] std::string Trimmed(const std::string& text);
// The items between commas, trimmed, and without empty ones.
[[nodiscard]] std::vector<std::string> SplitList(const std::string& text);
// Trimmed; an empty host means the machine's host name, as an unset one does.
[[nodiscard]] std::string RepairAdvertisedHost(const std::string& text);
// A trimmed "host:port" with brackets around an IPv6 address, and around nothing else.
[[nodiscard]] std::string RepairAddress(const std::string& text);

inline constexpr TextRule kLine{LineText, FirstLine};
inline constexpr TextRule kAdminAddress{NormalListenAddress, RepairAddress};
inline constexpr TextRule kMetricAddress{NormalListenAddress, RepairAddress, TextRule::Unusable::kKept};
inline constexpr TextRule kPeerAddress{NormalTarget, RepairAddress, TextRule::Unusable::kKept};
inline constexpr TextRule kHostForClients{NormalHost, Trimmed, TextRule::Unusable::kIgnored};
inline constexpr TextRule kHostForPeers{NormalHost, RepairAdvertisedHost, TextRule::Unusable::kKept};
inline constexpr TextRule kRaftSecret{HeaderText, FirstLine, TextRule::Unusable::kKept};

}  // namespace metasrv::server
