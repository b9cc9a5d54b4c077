#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv::net {

// How gRPC and HTTP write what is no plain text.

// `grpc-message`: every byte that is not printable ASCII, and '%', as %XX. So is a blank at either end, which
// no field may have (RFC 9113 §8.2.1).
[[nodiscard]] std::string EncodePercent(std::string_view text);
// A '%' that no two digits follow stays as it is.
[[nodiscard]] std::string DecodePercent(std::string_view text);

// Values of headers whose name ends in "-bin". Decoding takes both alphabets, with or without padding; none when the
// text is not base64.
[[nodiscard]] std::string EncodeBase64(std::string_view bytes);
[[nodiscard]] std::optional<std::string> DecodeBase64(std::string_view text);

// `grpc-timeout`: up to eight digits and a unit. None when it is something else.
[[nodiscard]] std::optional<Duration> ParseTimeout(std::string_view text);
// Rounded up to what eight digits can say.
[[nodiscard]] std::string TimeoutText(Duration timeout);

}  // namespace metasrv::net
