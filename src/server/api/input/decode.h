#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/format/parse.h"
#include "io/executor.h"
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

// Protobuf's own limit on the nesting of messages.
inline constexpr int kMessageDepthMax = 100;

// The estimated cost of decoding a message.
struct DecodeCost {
  std::size_t bytes = 0;  // approximate memory of the decoded objects
  bool is_slow = false;   // too slow for the event loop
};

// Scans a serialized message without decoding it, and returns its cost. Errors: `bytes` are not a valid message of
// `type`, or the message exceeds a limit.
[[nodiscard]] Decoded<DecodeCost> Measure(std::string_view bytes, const google::protobuf::Descriptor* type,
                                          const RequestLimits& limits, int depth_max = kMessageDepthMax);

// Returns the status for a JSON error. A syntax error gets the code `malformed`. An exceeded limit always gets
// INVALID_ARGUMENT, because clients may retry after `malformed`.
[[nodiscard]] net::Status ErrorOfJson(const json::ParseError& error, net::Code malformed);

// Reserves memory for serving `call`. Errors: the port currently has no memory for another large request.
[[nodiscard]] Decoded<void> Reserve(net::ServerCall& call, std::size_t bytes);

// Returns an error if serving a request of this size would need more memory than the system allows.
[[nodiscard]] std::optional<net::Status> ErrorOfLargeRequest(std::size_t bytes, const RequestLimits& limits);

// Runs `work()`, on `executor` if `is_slow` is set, and then calls `then` with its result on the event loop. If the
// call is cancelled meanwhile, slow work is skipped or its result is discarded, and `then` gets an error.
template <class Work, class Then>
void RunOrOffload(io::Executor& executor, const net::Cancelled& cancelled, bool is_slow, Work work, Then then) {
  if (!is_slow) return then(work());
  using Result = decltype(work());
  io::Offload(
      executor,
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
void DecodeJson(io::Executor& executor, const net::Cancelled& cancelled, std::string json, const RequestLimits& limits,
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
  RunOrOffload(executor, cancelled, is_slow, std::move(work), std::move(then));
}

}  // namespace metasrv::server
