#pragma once

#include <string_view>

namespace metasrv::backup {

// The response header in which a node says what its export covers (grpc-api.md §8.4), and its values.
inline constexpr const char* kCoverageHeader = "x-databend-meta-export-coverage";
// Every write that was acknowledged before the call.
inline constexpr std::string_view kCoverageConfirmed = "confirmed";
// What the node has: no leader has confirmed that this is all.
inline constexpr std::string_view kCoverageUnconfirmed = "unconfirmed";
// As unconfirmed, and the node is in no cluster: it is not filled yet, or has left.
inline constexpr std::string_view kCoverageNotAMember = "not-a-member";

}  // namespace metasrv::backup
