#pragma once

#include <string_view>

// What `databend-metactl` and a node agree on for the commands that read a cluster's past.
namespace metasrv {

// The query id of an undo's transaction begins with this. A node records such a write in its audit trail.
inline constexpr std::string_view kUndoQueryPrefix = "undo-";

// If a call of GetClusterStatus has this header, so has its response: a log index after which the log has no command.
inline constexpr const char* kLastCommandHeader = "x-databend-meta-last-command";

}  // namespace metasrv
