#pragma once

// Markers that let a caller distinguish a node's refusals where the status code alone does not. They are part of a
// protocol, so they must not change.
namespace metasrv {

// The admin port sends this header when it refuses to force a quorum because that would discard archived writes.
inline constexpr const char* kDiscardsArchivedHeader = "x-databend-meta-discards-archived";
inline constexpr const char* kDiscardsArchivedLine = "x-databend-meta-discards-archived: 1";

// The `source` field of the error that the leader returns when it is asked to remove itself (grpc-api.md §5.6).
inline constexpr const char* kLeaveViaSelf = "leave-via-self";

// Prefixes of gRPC status messages, which callers match. A status has no field for a finer error code, and released
// nodes send only these texts.
inline constexpr const char* kRaftSecretErrorPrefix = "raft secret is ";
inline constexpr const char* kNodeHasLogin = "this node has a login";

// A port that turns new clients away still serves a connection whose user agent begins with this.
inline constexpr const char* kToolUserAgent = "databend-metactl";

}  // namespace metasrv
