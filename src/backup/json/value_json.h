#pragma once

#include <optional>

#include "backup/format/record.h"
#include "backup/json/message_json.h"

namespace metasrv::backup {

// Values of consensus as JSON and back (export-format.md §3, §6). Readers fill `out`, which must be empty, and return
// false after an error. Internal to this directory.

bool ReadLogId(Cursor c, LogId* out);
bool ReadOptionalLogId(Cursor c, std::optional<LogId>* out);

void WriteVote(JsonWriter& w, const Vote& vote);
bool ReadVote(Cursor c, Vote* out);
bool ReadOptionalVote(Cursor c, std::optional<Vote>* out);

void WriteStoredMembership(JsonWriter& w, const pb::StoredMembership& membership);
bool ReadStoredMembership(Cursor c, pb::StoredMembership* out);

void WriteEntry(JsonWriter& w, const Entry& entry);
bool ReadEntry(Cursor c, Entry* out);

}  // namespace metasrv::backup
