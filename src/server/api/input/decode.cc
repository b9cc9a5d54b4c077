#include "server/api/input/decode.h"

#include <google/protobuf/descriptor.h>

#include "server/api/input/wire_scan.h"
#include "server/api/knobs.h"

namespace metasrv::server {
namespace {

// The estimated memory of one decoded element. The largest element is an operation, which is two objects with a string
// each.
constexpr std::size_t kElementBytes = 192;

}  // namespace

Decoded<DecodeCost> Measure(std::string_view bytes, const google::protobuf::Descriptor* type,
                            const RequestLimits& limits, int depth_max) {
  ElementCount count(limits);
  const ScanEnd end = ScanWire(bytes, type, depth_max, count);
  if (auto refusal = count.Refusal(end == ScanEnd::kComplete)) {
    return std::unexpected(net::Status{net::Code::kInvalidArgument, *std::move(refusal)});
  }
  if (auto error = ErrorOfLargeRequest(bytes.size(), limits)) return std::unexpected(*std::move(error));
  if (end == ScanEnd::kComplete) {
    return DecodeCost{bytes.size() + count.total() * kElementBytes, count.total() > api_knobs.slow_elements};
  }
  if (end != ScanEnd::kTooDeep) return std::unexpected(ErrorOfMalformed(type->name()));
  return std::unexpected(net::Status{
      net::Code::kResourceExhausted,
      "the request nests deeper than the limit of " + std::to_string(depth_max) + " levels: flatten its predicates"});
}

net::Status ErrorOfJson(const json::ParseError& error, net::Code malformed) {
  if (!error.is_too_deep) return {malformed, error.reason};
  return {net::Code::kInvalidArgument, error.reason + ": the request nests too deep; flatten it"};
}

Decoded<void> Reserve(net::ServerCall& call, std::size_t bytes) {
  if (call.Reserve(bytes)) return {};
  return std::unexpected(net::Status{net::Code::kUnavailable,
                                     "busy, try again: large requests have used up their share of `memory_budget`",
                                     net::Limit::kRequests});
}

std::optional<net::Status> ErrorOfLargeRequest(std::size_t bytes, const RequestLimits& limits) {
  if (limits.request_bytes_max == 0 || bytes <= limits.request_bytes_max) return std::nullopt;
  return net::Status{net::Code::kResourceExhausted,
                     "the request has " + std::to_string(bytes) + " bytes, and this node has memory for one of " +
                         std::to_string(limits.request_bytes_max) +
                         ": split it, or raise `memory_budget` together with the limit of the cgroup or of `ulimit`"};
}

}  // namespace metasrv::server
