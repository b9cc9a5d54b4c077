#pragma once

// How a caller tells the refusals of a node apart, where the status alone does not. All of these are part of a
// protocol, so they must not change.
namespace metasrv {

// The admin port sends this header with its refusal of a forced quorum that would give up archived writes. Release 5
// and earlier ones send none.
inline constexpr const char* kDiscardsArchivedHeader = "x-databend-meta-discards-archived";
inline constexpr const char* kDiscardsArchivedLine = "x-databend-meta-discards-archived: 1";

// The `source` of the leader's refusal to remove itself (grpc-api.md §5.6).
inline constexpr const char* kLeaveViaSelf = "leave-via-self";

// The beginnings of gRPC status messages. A status has no field for a finer code, and released nodes send only these
// words.
inline constexpr const char* kCallIsUnknown = "the call is unknown";
inline constexpr const char* kRaftSecretIs = "raft secret is ";
inline constexpr const char* kNodeHasLogin = "this node has a login";

}  // namespace metasrv
