#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv::net {

// The encodings of header values in gRPC and HTTP.

// Encodes a `grpc-message`: writes '%' and every byte that is not printable ASCII as %XX. A space at either end is
// encoded too, because no field may have one (RFC 9113 §8.2.1).
[[nodiscard]] std::string EncodePercent(std::string_view text);
// Returns `text` unchanged if it has a '%' that two hexadecimal digits do not follow.
[[nodiscard]] std::string DecodePercent(std::string_view text);

// The encoding of headers whose name ends in "-bin". Decoding accepts the standard and the URL-safe alphabet, with or
// without padding, and returns nullopt if the text is not base64.
[[nodiscard]] std::string EncodeBase64(std::string_view bytes);
[[nodiscard]] std::optional<std::string> DecodeBase64(std::string_view text);

// Parses a `grpc-timeout`: up to eight digits and a unit. Returns nullopt for any other text.
[[nodiscard]] std::optional<Duration> ParseTimeout(std::string_view text);
// Formats a `grpc-timeout`, rounded up to a value that fits eight digits.
[[nodiscard]] std::string TimeoutText(Duration timeout);

}  // namespace metasrv::net
