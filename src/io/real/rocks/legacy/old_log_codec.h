#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "consensus/types.h"
#include "io/error.h"
#include "stores/log/log_metadata.h"

namespace metasrv::io {

// How the raft log was laid out before it had files of its own: as rows of a RocksDB. Only read. The first byte names
// the table:
//   'b' batch number (be64)  -> LogExtent      one row: the newest batch and what the log holds after it
//   'e' index (be64)         -> head, payload  one row per entry
//   'm' name                 -> scalar         hard state, identity, committed, purged
// Every value starts with a checksum over its key and all of its bytes, so that a row that lands in another row's place
// is as wrong as one with a flipped bit (K8).
inline constexpr char kBatchTable = 'b';
inline constexpr char kEntryTable = 'e';
inline constexpr std::string_view kNodeIdRow = "mnode_id";
inline constexpr std::string_view kIncarnationRow = "mincarnation";
inline constexpr std::string_view kHardStateRow = "mhard_state";
inline constexpr std::string_view kCommittedRow = "mcommitted";
inline constexpr std::string_view kPurgedRow = "mpurged";

[[nodiscard]] std::string NumberedKey(char table, std::uint64_t number);
// The number behind the table byte; none when `key` has another length.
[[nodiscard]] std::optional<std::uint64_t> NumberOfKey(std::string_view key);

// Errors: kCorrupt.
[[nodiscard]] std::expected<Entry, Error> DecodeEntry(std::string_view key, std::string_view value);

[[nodiscard]] std::expected<NodeId, Error> DecodeNodeId(std::string_view value);
[[nodiscard]] std::expected<Incarnation, Error> DecodeIncarnation(std::string_view value);
[[nodiscard]] std::expected<HardState, Error> DecodeHardState(std::string_view value);
[[nodiscard]] std::expected<LogId, Error> DecodeLogId(std::string_view key, std::string_view value);
[[nodiscard]] std::expected<stores::LogExtent, Error> DecodeExtent(std::string_view key, std::string_view value);

}  // namespace metasrv::io
