#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/file/format/parse.h"
#include "io/aside.h"
#include "net/server_call.h"
#include "server/api/call_error.h"
#include "server/api/input/element_count.h"
#include "server/api/knobs.h"

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace metasrv::server {

// Decoding within limits: a request is counted first, then its memory is reserved, and a large one is decoded off the
// event loop.

template <class T>
using Decoded = std::expected<T, net::Status>;

// Protobuf's own limit.
inline constexpr int kMessageDepthMax = 100;

// What decoding a message will cost.
struct DecodeCost {
  std::size_t bytes = 0;  // of the objects, roughly
  bool is_slow = false;   // too slow for the event loop
};

// Errors: `bytes` are no message of `type`, or it is beyond a limit.
[[nodiscard]] Decoded<DecodeCost> Measure(std::string_view bytes, const google::protobuf::Descriptor* type,
                                          const RequestLimits& limits, int depth_max = kMessageDepthMax);

// `malformed` is the status code of a syntax error. Clients may retry that one, so a limit never has it.
[[nodiscard]] net::Status ErrorOfJson(const json::ParseError& error, net::Code malformed);

// Errors: the port has no memory for another large request now.
[[nodiscard]] Decoded<void> Reserve(net::ServerCall& call, std::size_t bytes);

// Set when serving a request of this size takes more memory than the system allows.
[[nodiscard]] std::optional<net::Status> ErrorOfLargeRequest(std::size_t bytes, const RequestLimits& limits);

// Runs `work()`, on `aside` if it is slow, and then `then(Decoded<T>)` on the event loop. Slow work of a call that is
// cancelled meanwhile is skipped or discarded, and `then` gets an error.
template <class Work, class Then>
void RunOrOffload(io::Executor& aside, const net::Cancelled& cancelled, bool is_slow, Work work, Then then) {
  if (!is_slow) return then(work());
  using Result = decltype(work());
  io::Offload(
      aside,
      [cancelled, work = std::move(work)]() mutable -> Result {
        if (*cancelled) return std::unexpected(ErrorOfCancelled());
        return work();
      },
      [cancelled, then = std::move(then)](Result result) mutable {
        then(*cancelled ? std::unexpected(ErrorOfCancelled()) : std::move(result));
      });
}

// Parses `json` with one of the parsers of json/request_json.h, and calls `then(Decoded<T>)` on the event loop.
template <class T, class Then>
void DecodeJson(io::Executor& aside, const net::Cancelled& cancelled, std::string json, const RequestLimits& limits,
                std::expected<T, json::ParseError> (*parse)(std::string_view, const json::CountElement&),
                net::Code malformed, Then then) {
  if (const auto error = ErrorOfLargeRequest(json.size(), limits)) return then(Decoded<T>(std::unexpected(*error)));
  const bool is_slow = json.size() > api_knobs.slow_json_bytes;
  auto work = [json = std::move(json), limits, parse, malformed]() -> Decoded<T> {
    ElementCount count(limits);
    auto parsed = parse(json, [&count](Element element) { return count.Add(element); });
    if (parsed) return *std::move(parsed);
    if (auto refusal = count.Refusal(false)) return std::unexpected(net::Status{net::Code::kInvalidArgument, *refusal});
    return std::unexpected(ErrorOfJson(parsed.error(), malformed));
  };
  RunOrOffload(aside, cancelled, is_slow, std::move(work), std::move(then));
}

}  // namespace metasrv::server
