#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "meta.pb.h"

// What the records of tables and databases say. A time is Databend's text, such as "2027-01-09 16:06:44.332 UTC", which
// sorts by time.
namespace metasrv::ctl {

inline constexpr std::string_view kTableRecords = "__fd_table_by_id/";
inline constexpr std::string_view kDatabaseRecords = "__fd_database_by_id/";
inline constexpr std::string_view kCopiedFileRecords = "__fd_table_copied_files/";

struct TableRecord {
  // Returns nullopt if `record` is null or unreadable.
  [[nodiscard]] static std::optional<TableRecord> Of(const meta::SeqV* record);

  [[nodiscard]] bool is_dropped() const { return !dropped_on.empty(); }
  // Returns a time at which time travel finds the snapshot: that in its name, or else that of its commit.
  [[nodiscard]] std::string SnapshotTime() const;

  std::string snapshot;  // its location; empty until the first commit
  std::string updated_on;
  std::string dropped_on;
  std::string schema;    // serialized
  std::string comments;  // those of the table and of its columns
  bool is_view = false;
  bool is_transient = false;
  std::uint64_t rows = 0;
  std::uint64_t compressed_bytes = 0;
  std::uint64_t segments = 0;
  std::uint64_t blocks = 0;
};

// What one write of a table's record has done to the table.
enum class TableWrite : std::uint8_t {
  kDefinition,  // It has changed the columns, comments or options, or nothing.
  kAppend,      // It has added rows.
  kOverwrite,   // It has left more rows, but in no more segments, so it has also removed some.
  kDeletion,    // It has left fewer rows.
  kRewrite,     // It has left as many rows.
  kCompaction,  // It has left as many rows in fewer blocks or segments.
};
[[nodiscard]] TableWrite WriteBetween(const TableRecord& before, const TableRecord& after);

// Returns whether the write adds a column that Databend fills in a second commit, as for DEFAULT rand().
[[nodiscard]] bool AddsColumnToFill(const TableRecord& before, const TableRecord& after);

// Returns "" unless the value is that of a dropped table or database.
[[nodiscard]] std::string DropTimeOf(std::string_view key, std::string_view value);

}  // namespace metasrv::ctl
