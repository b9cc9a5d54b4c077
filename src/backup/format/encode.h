#pragma once

#include <string>
#include <string_view>

#include "backup/format/record.h"
#include "json/json_write.h"

namespace metasrv::backup {

// The canonical text of one line without "\n" (export-format.md §4), appended to `out`. Requires: not an IgnoredLine;
// the payload of a normal entry parses as pb::Command.
void AppendLine(const Record& record, std::string* out);

// `{["time_ms":..],"cmd":..}` (export-format.md §6.1, §7, §8).
void WriteCommand(json::JsonWriter& w, const pb::Command& command);

// One value as a string of its own.
[[nodiscard]] std::string ToJson(const LogId& id);
[[nodiscard]] std::string ToJson(const meta::SeqV& record);

}  // namespace metasrv::backup
