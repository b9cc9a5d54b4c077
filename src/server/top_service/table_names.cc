#include "server/top_service/table_names.h"

#include <google/protobuf/unknown_field_set.h>

#include <cstdint>

#include "sm/read.h"

namespace metasrv::server::top {
namespace {

// The record of a table's or a database's name. Only a table's parent is a number.
struct NameRecord {
  std::uint64_t parent = 0;
  std::string name;
};

std::optional<NameRecord> ReadName(const std::string& key, const sm::Reader& state) {
  using google::protobuf::UnknownField;
  const auto record = sm::GetRecord(state, key, WallMillis());
  google::protobuf::UnknownFieldSet fields;
  if (!record || !fields.ParseFromString(record->data())) return std::nullopt;
  NameRecord found;
  for (int i = 0; i < fields.field_count(); ++i) {
    const UnknownField& field = fields.field(i);
    if (field.number() == 1 && field.type() == UnknownField::TYPE_VARINT) found.parent = field.varint();
    if (field.number() == 2 && field.type() == UnknownField::TYPE_LENGTH_DELIMITED)
      found.name = field.length_delimited();
  }
  return found.name.empty() ? std::nullopt : std::optional(found);
}

}  // namespace

std::optional<std::string> TableNameOf(std::string_view key, const sm::Reader& state) {
  constexpr std::string_view kTableKeys = "__fd_table_by_id/";
  if (!key.starts_with(kTableKeys)) return std::nullopt;
  const auto table = ReadName(std::string("__fd_table_id_to_name/").append(key.substr(kTableKeys.size())), state);
  if (!table) return std::nullopt;
  const auto database = ReadName("__fd_database_id_to_name/" + std::to_string(table->parent), state);
  return database ? database->name + "." + table->name : table->name;
}

}  // namespace metasrv::server::top
