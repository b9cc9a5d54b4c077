#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "ctl/offline/catalog/names.h"

namespace metasrv::ctl {

// A number of records, and the bytes of their keys and values.
struct Size {
  Size& operator+=(const Size& other) {
    records += other.records;
    bytes += other.bytes;
    return *this;
  }

  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
};

// The records of one table name, database, tenant or key prefix.
struct SizeRow {
  [[nodiscard]] Size total() const { return Size(live) += Size(dropped) += Size(copied_files) += other; }

  std::string tenant = {};  // empty if it is unknown, or if the records have none
  std::string name = {};
  Size live = {};     // the records of tables that SQL can reach by a name
  Size dropped = {};  // those of all other tables
  Size copied_files = {};
  Size other = {};
  std::uint64_t dropped_tables = 0;
};

// Each list has its largest row first.
struct Sizes {
  SizeRow all;
  std::vector<SizeRow> tables;
  std::vector<SizeRow> prefixes;  // the records that belong to no table
  std::vector<SizeRow> databases;
  std::vector<SizeRow> tenants;
};

// Adds up records in any order. Memory grows with the tables, not with the records.
class SizeTally {
 public:
  void Add(std::string_view key, std::string_view value);
  [[nodiscard]] Sizes Result() const;

 private:
  // The key of a row for records that belong to no table.
  struct Place {
    std::string tenant;
    std::string database_id;
    std::string table_id;  // set only for the links to a table's records
    std::string prefix;
    auto operator<=>(const Place&) const = default;
  };
  struct Table {
    Size own;
    Size copied_files;
  };

  [[nodiscard]] static Place PlaceOf(const std::optional<DatabendKey>& key);
  void AddToPrefix(std::string_view key, Place place, bool is_foreign, Size size);

  Names names_;
  std::unordered_map<std::string, Table> tables_;                    // by id
  std::map<std::pair<std::string, std::string>, Size> table_names_;  // by database id and name
  std::map<Place, Size> prefixes_;
  std::size_t foreign_prefixes_ = 0;  // how many of `prefixes_` are in no key space
  // The ids that a name refers to. A drop deletes that record.
  std::unordered_set<std::string> named_tables_;
  std::unordered_set<std::string> named_databases_;
};

}  // namespace metasrv::ctl
