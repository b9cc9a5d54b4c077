#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/log_object.h"
#include "ctl/offline/catalog/table_record.h"
#include "sm/applied.h"

// What one log entry has done to Databend's objects, as far as that decides its statement. An object is known by its
// main key.
namespace metasrv::ctl {

// The request for a table lock.
struct LockRecord {
  std::string sql_user;
  std::string query_id;
  WallMillis expires_at;
};

struct LockChange {
  static constexpr std::string_view kPrefix = "__fd_table_lock";

  // Returns nullopt unless the key is that of a table lock. `record` is null if the lock is released or has expired.
  [[nodiscard]] static std::optional<LockChange> Of(std::string_view key, const meta::SeqV* record);

  std::string table;
  std::uint64_t revision;
  std::optional<LockRecord> record;
};

// The change of an object's main record.
struct ObjectEvent {
  enum class Kind : std::uint8_t { kCreated, kUpdated, kDropped, kUndropped };

  std::string object;
  Kind kind;
  std::optional<TableRecord> before = {};  // These are set only for a table.
  std::optional<TableRecord> after = {};
};

struct OwnerEvent {
  enum class Kind : std::uint8_t { kCreated, kKept, kChanged, kDeleted };

  std::string object;
  Kind kind;
  std::string handed_over_by = {};  // the old role, if the administrator has become the owner
};

struct EntryEvents {
  [[nodiscard]] static EntryEvents Of(const archive::TimedEntry& entry, const sm::Applied& applied);

  std::string query_id;
  bool has_write = false;  // one that `undo` reverts
  std::vector<LockChange> locks;
  std::vector<ObjectEvent> objects;
  std::vector<OwnerEvent> owners;
  std::string files_removed_from;  // a table
  bool adds_files = false;
  bool removes_id_list = false;  // as the last entry of CREATE TABLE … AS does
  bool touches_role = false;     // as GRANT OWNERSHIP does, and DROP ROLE does not when it hands objects over
};

}  // namespace metasrv::ctl
