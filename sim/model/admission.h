// Which writes a server must refuse before they reach the log (kv-semantics.md §16.3). This shares no code with the
// server.
#pragma once

#include <optional>
#include <string>

#include "log.pb.h"

namespace metasrv::sim {

// Returns the message of the INVALID_ARGUMENT with which the client port must refuse `command`, or nullopt if it is
// valid. The message quotes keys without escaping them.
[[nodiscard]] std::optional<std::string> ModelRefusalOf(const pb::Command& command);

// Returns whether any branch of `command` has a cascade operation.
[[nodiscard]] bool NeedsCascadeSwitch(const pb::Command& command);
// Returns whether any branch of `command` has a DeleteFirst, which needs a feature too.
[[nodiscard]] bool HasDeleteFirst(const pb::Command& command);

}  // namespace metasrv::sim
