#include "ctl/offline/history/report.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>
#include <vector>

#include "common/escape.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/progress.h"
#include "ctl/offline/values/details.h"
#include "ctl/offline/values/value_text.h"
#include "sm/cascade_keys.h"
#include "sm/layout.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kTimeWidth = 26;
constexpr std::size_t kIndexWidth = 12;
constexpr std::size_t kKindWidth = 9;

std::string Padded(std::string_view text, std::size_t width) {
  return std::string(text).append(std::max(width, text.size() + 1) - text.size(), ' ');
}

std::string OriginText(const pb::Origin& origin) {
  const std::string login = origin.login().empty() ? "" : origin.login() + " at ";
  return Printable(login + origin.address() + (origin.query_id().empty() ? "" : ", query " + origin.query_id()));
}

nlohmann::ordered_json TextOrNull(const std::string& text) {
  return text.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(text);
}

nlohmann::ordered_json OriginJson(const std::optional<pb::Origin>& origin) {
  if (!origin) return nullptr;
  return {{"login", TextOrNull(origin->login())},
          {"address", origin->address()},
          {"query_id", TextOrNull(origin->query_id())}};
}

// Returns the name and the value of both ids, as in KVMeta.
auto NamedIdsOf(const meta::SeqV& record) {
  const CascadeIds ids = CascadeIds::Of(&record);
  return std::array{std::pair("cascade_id", ids.own), std::pair("owner_cascade_id", ids.owner)};
}

std::vector<FieldChange> ChangedFieldsOf(const ChangeRow& row) {
  if (row.before == nullptr || row.after == nullptr) return {};
  auto fields = ChangedFields(row.key, row.before->data(), row.after->data()).value_or(std::vector<FieldChange>());
  // A record that is only planned has no ids yet.
  if (row.after->seq() == 0) return fields;
  const auto text = [](std::uint64_t id) { return std::to_string(id); };
  for (const auto& [old, now] : std::views::zip(NamedIdsOf(*row.before), NamedIdsOf(*row.after))) {
    if (old.second != now.second) fields.push_back({old.first, old.second.transform(text), now.second.transform(text)});
  }
  return fields;
}

// Returns the sentences that explain a row beyond its values.
std::vector<std::string> NotesOf(const ChangeRow& row) {
  std::vector<std::string> notes;
  if (row.taken_by != nullptr) {
    notes.push_back("deleted with its owner " + row.taken_by->key +
                    (row.taken_by->is_by_expiry ? ", after an expiry" : ""));
  }
  if (row.actions.recreates) notes.emplace_back("is deleted and written again, which removes its cascade ids");
  if (row.actions.enables) notes.emplace_back("becomes an owner, with a new id");
  if (row.actions.binds_to != nullptr) notes.push_back("becomes a target of " + *row.actions.binds_to);
  if (std::string undecoded = UndecodedText(row); !undecoded.empty()) notes.push_back(std::move(undecoded));
  return notes;
}

std::string ByText(const ChangeRow& row) {
  const bool has_origin = row.entry != nullptr && row.entry->origin;
  std::string origin = has_origin ? OriginText(*row.entry->origin) : "";
  if (row.statement == nullptr || row.statement->sql_user.empty()) return origin;
  const bool repeats_query = has_origin && !row.entry->origin->query_id().empty();
  return origin + (has_origin ? ", " : "") +
         Printable(repeats_query ? "SQL user " + row.statement->sql_user : StatementOriginText(*row.statement));
}

nlohmann::ordered_json StatementJson(const Statement* statement) {
  if (statement == nullptr) return nullptr;
  return {{"index", statement->entries.front().value()},
          {"sql_user", TextOrNull(statement->sql_user)},
          {"query_id", TextOrNull(statement->query_id)}};
}

nlohmann::ordered_json FieldsJson(const ChangeRow& row) {
  using Value = nlohmann::ordered_json;
  const auto text_or_null = [](const std::optional<std::string>& text) { return text ? Value(*text) : Value(nullptr); };
  auto json = Value::array();
  for (const auto& [name, before, after] : ChangedFieldsOf(row)) {
    json.push_back({{"name", name}, {"old", text_or_null(before)}, {"new", text_or_null(after)}});
  }
  return json;
}

}  // namespace

EntryStamp EntryStamp::Of(const archive::TimedEntry& entry) {
  const pb::Command command = CommandIn(entry.entry);
  return {entry.entry.id.index, entry.time, command.has_origin() ? std::optional(command.origin()) : std::nullopt};
}

std::string EntryStamp::Text() const { return PointText(index, time) + (origin ? ", by " + OriginText(*origin) : ""); }

std::string UndecodedText(const ChangeRow& row) {
  if (row.undecided_by) return "it may belong to another object, because " + *row.undecided_by + " cannot be decoded";
  for (const auto& [side, record] : {std::pair("new", row.after), {"old", row.before}}) {
    const auto why = record == nullptr ? std::nullopt : WhyUndecodable(row.key, record->data());
    if (why) return std::string("the ") + side + " value cannot be decoded: " + *why;
  }
  return "";
}

std::string StatementOriginText(const Statement& statement) {
  const std::string user = statement.sql_user.empty() ? "" : "SQL user " + statement.sql_user;
  return statement.query_id.empty() ? user : user + (user.empty() ? "" : ", ") + "query " + statement.query_id;
}

std::string_view ChangeKind(const meta::SeqV* before, const meta::SeqV* after) {
  if (after == nullptr) return "delete";
  return before == nullptr ? "create" : "update";
}

void ChangeReport::Add(const ChangeRow& row) {
  std::ostream* const progress_stream = terminal_.out_is_terminal ? terminal_.progress_stream() : nullptr;
  WipeProgress(progress_stream);
  if (json_) {
    terminal_.out << JsonLine(RowJson(row));
  } else {
    AddText(row);
  }
  if (progress_stream != nullptr) terminal_.out.flush();
  ++rows_;
}

void ChangeReport::AddRecord(std::string_view key, const meta::SeqV* record) const {
  if (json_) {
    terminal_.out << JsonLine(RecordJson(key, record));
  } else {
    terminal_.out << (record == nullptr ? "absent" : RecordText(key, *record)) << "\n";
  }
}

void ChangeReport::NoteSkippedLinks() const {
  if (skipped_links_ == 0) return;
  terminal_.err << "NOTE: changes of the links between owners and targets are left out (" << skipped_links_
                << "); --prefix " << sm::kLinkPrefix << " lists them\n";
}

void ChangeReport::AddText(const ChangeRow& row) const {
  std::ostream& out = terminal_.out;
  if (rows_ == 0) {
    if (row.entry != nullptr) out << Padded("TIME", kTimeWidth) << Padded("INDEX", kIndexWidth);
    out << Padded("CHANGE", kKindWidth) << "KEY\n";
  }
  if (row.entry != nullptr) {
    out << Padded(row.entry->time == WallMillis() ? "-" : TimeText(row.entry->time), kTimeWidth)
        << Padded(std::to_string(row.entry->index.value()), kIndexWidth);
  }
  out << Padded(row.kind, kKindWidth)
      << Printable(row.is_prefix ? std::string(row.key) + "*" : KeyWithName(row.key, row.object)) << "\n";
  if (const std::string by = ByText(row); !by.empty()) out << "    by:  " << by << "\n";
  for (const std::string& note : NotesOf(row)) out << "    note: " << Printable(note) << "\n";
  for (const auto& [name, before, after] : ChangedFieldsOf(row)) {
    out << "    changed: " << Printable(name + ": " + before.value_or("absent") + " -> " + after.value_or("absent"))
        << "\n";
  }
  if (row.before != nullptr) out << "    old: " << RecordText(row.key, *row.before) << "\n";
  if (row.after != nullptr) out << "    new: " << RecordText(row.key, *row.after) << "\n";
}

std::string ChangeReport::RecordText(std::string_view key, const meta::SeqV& record) const {
  const std::string value = DetailedValueText(key, record.data());
  std::string details = record.seq() == 0 ? "" : "seq " + std::to_string(record.seq());
  const auto add = [&details](const std::string& text) { details += (details.empty() ? "" : ", ") + text; };
  if (record.meta().has_expire_at())
    add("expires " + TimeText(WallMillis(sm::ExpireMillis(record.meta().expire_at()))));
  for (const auto& [name, id] : NamedIdsOf(record)) {
    if (id) add(name + (" " + std::to_string(*id)));
  }
  if (show_secrets_ && value != record.data()) add("bytes " + QuotedText(record.data()));
  return Printable(value + (details.empty() ? "" : "  (" + details + ")"));
}

nlohmann::ordered_json ChangeReport::RecordJson(std::string_view key, const meta::SeqV* record) const {
  using Value = nlohmann::ordered_json;
  if (record == nullptr) return nullptr;
  const meta::KVMeta& meta = record->meta();
  Value json = {{"seq", record->seq() == 0 ? Value(nullptr) : Value(record->seq())},
                {"expire_at_ms", meta.has_expire_at() ? Value(sm::ExpireMillis(meta.expire_at())) : Value(nullptr)},
                {"text", DetailedValueText(key, record->data())}};
  for (const auto& [name, id] : NamedIdsOf(*record)) {
    if (id) json[name] = *id;
  }
  if (show_secrets_) json["data"] = std::vector<unsigned char>(record->data().begin(), record->data().end());
  return json;
}

nlohmann::ordered_json ChangeReport::RowJson(const ChangeRow& row) const {
  auto json = nlohmann::ordered_json::object();
  if (row.entry != nullptr) {
    json = PointJson(row.entry->index, row.entry->time);
    json["origin"] = OriginJson(row.entry->origin);
    json["statement"] = StatementJson(row.statement);
  }
  json["change"] = row.kind;
  json[row.is_prefix ? "prefix" : "key"] = row.key;
  json["object"] = ObjectJson(row.object);
  json["old"] = RecordJson(row.key, row.before);
  json["new"] = RecordJson(row.key, row.after);
  json["fields"] = FieldsJson(row);
  if (row.taken_by != nullptr)
    json["deleted_with"] = {{"key", row.taken_by->key}, {"by_expiry", row.taken_by->is_by_expiry}};
  if (!row.actions.is_empty()) {
    json["cascade"] = {{"recreates", row.actions.recreates}, {"enables", row.actions.enables}, {"binds_to", nullptr}};
    if (row.actions.binds_to != nullptr) json["cascade"]["binds_to"] = *row.actions.binds_to;
  }
  if (const std::string undecoded = UndecodedText(row); !undecoded.empty()) json["undecoded"] = undecoded;
  return json;
}

}  // namespace metasrv::ctl
