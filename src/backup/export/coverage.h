#pragma once

#include <string_view>

namespace metasrv::backup {

// The response header in which a node reports which writes its export covers (grpc-api.md §8.4). Its values follow.
inline constexpr const char* kCoverageHeader = "x-databend-meta-export-coverage";
// The export contains every write that was acknowledged before the call.
inline constexpr std::string_view kCoverageConfirmed = "confirmed";
// The export contains the node's local data, and no leader has confirmed that this data is complete.
inline constexpr std::string_view kCoverageUnconfirmed = "unconfirmed";
// The export contains what the node has imported, and the node has had no leader since.
inline constexpr std::string_view kCoverageImported = "imported";
// The export is unconfirmed, and the node is in no cluster: it has not received its data yet, or has left.
inline constexpr std::string_view kCoverageNotAMember = "not-a-member";

}  // namespace metasrv::backup
