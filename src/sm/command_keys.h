#pragma once

#include <string_view>
#include <vector>

#include "log.pb.h"
#include "sm/key_set.h"

namespace metasrv::sm {

// Both functions cover every branch of a transaction, because the state decides which one runs.

// Adds the keys that `command` looks up by name. The views point into `command`, and may repeat.
void AddNamedKeys(const pb::Command& command, std::vector<std::string_view>& keys);

// Adds every key whose record `command` may change in a state without cascade ids. Records that merely expire are not
// included. A cascade operation counts as writing all keys.
void AddWrittenKeys(const pb::Command& command, KeySet::Items& items);

}  // namespace metasrv::sm
