#pragma once

#include <array>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "ctl/offline/catalog/keys.h"
#include "sm/store.h"

namespace metasrv::ctl {

// An object as SQL names it. All texts are unescaped, and empty if they are unknown.
struct ObjectName {
  std::string_view kind;
  std::string tenant = {};
  std::string database = {};  // set only for a table
  std::string name = {};

  // Returns "sales.orders" for a table.
  [[nodiscard]] std::string FullName() const { return database.empty() ? name : database + "." + name; }
  // Returns "table sales.orders", followed by " of tenant acme" unless the tenant is `default`.
  [[nodiscard]] std::string Text() const;

  auto operator<=>(const ObjectName&) const = default;
};

// Returns null for nullopt.
[[nodiscard]] nlohmann::ordered_json ObjectJson(const std::optional<ObjectName>& object);
// Returns "__fd_table_by_id/7  (table sales.orders)", or only the key if the object is unknown.
[[nodiscard]] std::string KeyWithName(std::string_view key, const std::optional<ObjectName>& object);

// The names of tables and databases by their ids, at one moment. An object keeps its last name after a vacuum has
// removed its records. Memory grows with the number of tables.
class Names {
 public:
  static constexpr std::string_view kTableKeys = "__fd_table_id_to_name/";
  static constexpr std::string_view kDatabaseKeys = "__fd_database_id_to_name/";
  static constexpr std::array kPrefixes = {kTableKeys, kDatabaseKeys};

  [[nodiscard]] static Names Of(const sm::Reader& state);

  // Takes the name from a record, if it holds one.
  void Add(std::string_view key, std::string_view value);

  // Returns the object that the key belongs to, or nullopt if there is none or its name is unknown.
  [[nodiscard]] std::optional<ObjectName> ObjectOf(std::string_view key) const;
  [[nodiscard]] std::optional<ObjectName> ObjectOf(const DatabendKey& key) const;
  // Returns the key of a record that ObjectOf(key) needs, and that was not added yet.
  [[nodiscard]] std::optional<std::string> MissingRecord(std::string_view key) const;
  // Returns the key of a record that ObjectOf(key) needs, and whose last value cannot be decoded.
  [[nodiscard]] std::optional<std::string> UnreadableRecord(const DatabendKey& key) const;
  [[nodiscard]] bool has_unreadable_records() const { return !unreadable_.empty(); }

  [[nodiscard]] std::optional<ObjectName> Database(const std::string& id) const;
  [[nodiscard]] std::optional<ObjectName> Table(const std::string& id) const;
  [[nodiscard]] ObjectName Table(const std::string& database_id, std::string name) const;
  // Returns "" if it is unknown.
  [[nodiscard]] std::string DatabaseIdOf(const std::string& table_id) const;

 private:
  struct Entry {
    std::string parent;  // the id of a table's database, or the tenant of a database
    std::string name;
  };

  std::unordered_map<std::string, Entry> tables_;
  std::unordered_map<std::string, Entry> databases_;
  std::set<std::string> unreadable_;  // the keys of such records
};

// Returns the table that a key names, or else its first object, or null.
[[nodiscard]] const ObjectRef* SubjectOf(const DatabendKey& key);

}  // namespace metasrv::ctl
