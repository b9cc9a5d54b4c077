#include "ctl/offline/catalog/names.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ctl/offline/values/stored_value.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

constexpr int kParentField = 1;
constexpr int kNameField = 2;

// A user's key holds 'NAME'@'HOST', with each quote and at sign inside the two parts escaped once more.
std::string UserNameIn(const std::string& identity) {
  const std::size_t end = identity.find("'@'");
  if (!identity.starts_with('\'') || end == std::string::npos || end == 0) return identity;
  return absl::StrReplaceAll(identity.substr(1, end - 1), {{"%27", "'"}, {"%40", "@"}});
}

}  // namespace

std::string ObjectName::Text() const {
  return std::string(kind) + " " + FullName() + (tenant.empty() || tenant == "default" ? "" : " of tenant " + tenant);
}

nlohmann::ordered_json ObjectJson(const std::optional<ObjectName>& object) {
  using Value = nlohmann::ordered_json;
  if (!object) return nullptr;
  const auto text_or_null = [](const std::string& text) { return text.empty() ? Value(nullptr) : Value(text); };
  return {{"kind", object->kind},
          {"tenant", text_or_null(object->tenant)},
          {"database", text_or_null(object->database)},
          {"name", object->name},
          {"text", object->Text()}};
}

std::string KeyWithName(std::string_view key, const std::optional<ObjectName>& object) {
  return std::string(key) + (object ? "  (" + object->Text() + ")" : "");
}

Names Names::Of(const sm::Reader& state) {
  Names names;
  for (const std::string_view prefix : kPrefixes) {
    sm::PrefixScan scan(state, prefix, WallMillis());
    while (const auto item = scan.Next()) names.Add(item->key(), item->value().data());
  }
  return names;
}

void Names::Add(std::string_view key, std::string_view value) {
  const bool is_table = key.starts_with(kTableKeys);
  if (!is_table && !key.starts_with(kDatabaseKeys)) return;
  const auto fields = ReadStoredValue(value);
  if (!fields || !fields->Has(kParentField)) {
    unreadable_.emplace(key);
    return;
  }
  if (has_unreadable_records()) unreadable_.erase(std::string(key));
  (is_table ? tables_ : databases_)[std::string(key.substr(key.find('/') + 1))] = {
      is_table ? std::to_string(fields->Number(kParentField)) : fields->Text(kParentField), fields->Text(kNameField)};
}

std::optional<ObjectName> Names::ObjectOf(std::string_view key) const {
  const auto parsed = DatabendKey::Parse(key);
  return parsed ? ObjectOf(*parsed) : std::nullopt;
}

std::optional<ObjectName> Names::ObjectOf(const DatabendKey& key) const {
  const ObjectRef* const subject = SubjectOf(key);
  if (subject == nullptr || subject->segment.empty()) return std::nullopt;
  if (subject->is_id) {
    if (subject->kind == kTableKind) return Table(subject->segment);
    return subject->kind == kDatabaseKind ? Database(subject->segment) : std::nullopt;
  }
  std::string name = UnescapeSegment(subject->segment);
  if (subject->kind == kTableKind) return Table(key.objects.front().segment, std::move(name));
  return ObjectName{subject->kind,
                    UnescapeSegment(key.tenant.value_or("")),
                    {},
                    subject->kind == kUserKind ? UserNameIn(name) : name};
}

std::optional<std::string> Names::MissingRecord(std::string_view key) const {
  for (const ObjectRef& object : DatabendKey::Parse(key).value_or(DatabendKey()).objects) {
    const bool is_table = object.kind == kTableKind;
    if (!object.is_id || (!is_table && object.kind != kDatabaseKind)) continue;
    if (is_table && !tables_.contains(object.segment)) return std::string(kTableKeys) + object.segment;
    const std::string database = is_table ? DatabaseIdOf(object.segment) : object.segment;
    if (!databases_.contains(database)) return std::string(kDatabaseKeys) + database;
  }
  return std::nullopt;
}

std::optional<std::string> Names::UnreadableRecord(const DatabendKey& key) const {
  for (const ObjectRef& object : key.objects) {
    const bool is_table = object.kind == kTableKind;
    if (!object.is_id || (!is_table && object.kind != kDatabaseKind)) continue;
    std::string record = std::string(kTableKeys) + object.segment;
    if (is_table && unreadable_.contains(record)) return record;
    record = std::string(kDatabaseKeys) + (is_table ? DatabaseIdOf(object.segment) : object.segment);
    if (unreadable_.contains(record)) return record;
  }
  return std::nullopt;
}

std::optional<ObjectName> Names::Database(const std::string& id) const {
  const auto found = databases_.find(id);
  if (found == databases_.end()) return std::nullopt;
  return ObjectName{kDatabaseKind, found->second.parent, {}, found->second.name};
}

std::optional<ObjectName> Names::Table(const std::string& id) const {
  const auto found = tables_.find(id);
  if (found == tables_.end()) return std::nullopt;
  return Table(found->second.parent, found->second.name);
}

ObjectName Names::Table(const std::string& database_id, std::string name) const {
  ObjectName database = Database(database_id).value_or(ObjectName());
  return {kTableKind, std::move(database.tenant), std::move(database.name), std::move(name)};
}

std::string Names::DatabaseIdOf(const std::string& table_id) const {
  const auto found = tables_.find(table_id);
  return found == tables_.end() ? "" : found->second.parent;
}

const ObjectRef* SubjectOf(const DatabendKey& key) {
  if (key.objects.empty()) return nullptr;
  const auto table = std::ranges::find(key.objects, kTableKind, &ObjectRef::kind);
  return table == key.objects.end() ? &key.objects.front() : &*table;
}

}  // namespace metasrv::ctl
