#pragma once

#include <optional>

#include "backup/format/record.h"
#include "json/message_json.h"

namespace metasrv::backup {

// Converts Raft values to and from JSON (export-format.md §3, §6). Each Read function fills `out`, which must be empty,
// and returns false after an error. Internal to backup.

bool ReadLogId(json::Cursor c, LogId* out);
bool ReadOptionalLogId(json::Cursor c, std::optional<LogId>* out);

void WriteVote(json::JsonWriter& w, const Vote& vote);
bool ReadVote(json::Cursor c, Vote* out);
bool ReadOptionalVote(json::Cursor c, std::optional<Vote>* out);

void WriteStoredMembership(json::JsonWriter& w, const pb::StoredMembership& membership);
bool ReadStoredMembership(json::Cursor c, pb::StoredMembership* out);

void WriteEntry(json::JsonWriter& w, const Entry& entry);
bool ReadEntry(json::Cursor c, Entry* out);

}  // namespace metasrv::backup
