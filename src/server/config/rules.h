#pragma once

#include <expected>
#include <string>

#include "server/config/config.h"
#include "server/config/repair.h"

namespace metasrv::server {

// What the values of the settings must be like, beside the addresses of address.h. An empty text that means "not set",
// or that validate.cc refuses in published words, passes.

using JudgedText = std::expected<std::string, std::string>;

// A value as it can be read on a terminal and in a log, whatever bytes it has.
[[nodiscard]] std::string Printable(const std::string& value);
// The same in quotes.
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

inline constexpr LenientRule kLine{LineText, FirstLine, Unusable::kRefused};
inline constexpr LenientRule kAdminAddress{NormalListenAddress, RepairAddress, Unusable::kRefused};
inline constexpr LenientRule kMetricAddress{NormalListenAddress, RepairAddress, Unusable::kKept};
inline constexpr LenientRule kPeerAddress{NormalTarget, RepairAddress, Unusable::kKept};
inline constexpr LenientRule kHostForClients{NormalHost, Trimmed, Unusable::kIgnored};
inline constexpr LenientRule kHostForPeers{NormalHost, RepairAdvertisedHost, Unusable::kKept};
inline constexpr LenientRule kRaftSecret{HeaderText, FirstLine, Unusable::kKept, true};

// Protobuf's and gRPC's sizes are `int`; below the minimum not even the messages of an idle cluster fit.
inline constexpr Bounds kMessageBytes{4096, 2'147'483'647, "bytes"};
// HTTP/2 counts streams in 31 bits.
inline constexpr Bounds kStreams{0, 2'147'483'647, "streams, 0 for no limit"};
inline constexpr Bounds kMemoryBytes{128ULL << 20U, 1ULL << 50U, "bytes"};
// The keys of a short read are not counted.
inline constexpr Bounds kReadKeys{10'000, UINT64_MAX, "keys"};
inline constexpr Bounds kHeartbeatMillis{0, 3'600'000, "ms"};
inline constexpr Bounds kFileBytes{1, UINT64_MAX, "bytes"};
// Beyond it a time in seconds would be read as one in milliseconds (kv-semantics.md §4.1).
inline constexpr Range kExpirySeconds{0, 90'000'000'000, "seconds"};
inline constexpr Ceiling kSignedMax{INT64_MAX};

}  // namespace metasrv::server
