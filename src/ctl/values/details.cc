#include "ctl/values/details.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <map>
#include <utility>

#include "common/parse.h"
#include "ctl/values/columns.h"
#include "ctl/values/stored_value.h"
#include "ctl/values/value_text.h"
#include "ctl/values/value_types.h"

namespace metasrv::ctl {
namespace {

struct Field {
  std::string name;
  std::string text;
  std::vector<std::string> bytes = {};  // the raw values, which reveal the change of a masked secret
  std::vector<Field> parts = {};        // the entries of a map, or the columns of a schema
};

struct Decoded {
  std::string_view type;
  std::vector<Field> fields;
};

std::vector<Field> PartsOf(const WireFields& message, int field, char type) {
  std::vector<Field> parts;
  if (type == 'C') {
    for (auto& [name, definition] : ColumnsOf(message.Text(field)))
      parts.push_back({std::move(name), std::move(definition)});
  }
  for (const std::string& bytes : type == 'm' ? message.Texts(field) : std::vector<std::string>()) {
    if (const auto pair = WireFields::Parse(bytes)) parts.push_back({pair->Text(1), QuotedText(pair->Text(2))});
  }
  return parts;
}

// `member` is one item in the syntax of StoredType::members.
std::optional<Field> ReadField(const WireFields& message, std::string_view member) {
  const auto text = MemberText(message, member);
  if (!text) return std::nullopt;
  const std::string_view name = TakeUntil(member, ':');
  const std::size_t digits = member.find_first_not_of("0123456789");
  const int field = ParseNumber<int>(member.substr(0, digits)).value_or(0);
  return Field{std::string(name), *text, message.Texts(field), PartsOf(message, field, member[digits])};
}

std::optional<Decoded> Decode(std::string_view key, std::string_view value) {
  const StoredType* const brief = FindStoredType(key);
  const StoredType* const detailed = FindDetailedType(key);
  if (brief == nullptr && detailed == nullptr) return std::nullopt;
  const StoredType& type = brief != nullptr ? *brief : *detailed;
  const auto message = ReadStoredValue(value);
  if (!message || !type.shows_name || (type.has_version && !CheckVersion(*message))) return std::nullopt;
  std::vector<Field> fields;
  for (std::string_view members = type.members; !members.empty();) {
    auto field = ReadField(*message, TakeUntil(members, ' '));
    if (!field) return std::nullopt;
    fields.push_back(*std::move(field));
  }
  // If a detailed member cannot be decoded, the field keeps its brief form, which shows only the size.
  for (std::string_view members = detailed != nullptr ? detailed->members : ""; !members.empty();) {
    auto field = ReadField(*message, TakeUntil(members, ' '));
    if (!field) continue;
    const auto known = std::ranges::find(fields, field->name, &Field::name);
    (known == fields.end() ? fields.emplace_back() : *known) = *std::move(field);
  }
  return Decoded{type.name, std::move(fields)};
}

// Masks the secret of the Flight service in a query node's JSON record.
std::string WithoutNodeSecret(std::string text) {
  constexpr std::string_view kMember = R"("secret":")";
  const std::size_t found = text.find(kMember);
  if (found == std::string::npos) return text;
  const std::size_t begin = found + kMember.size();
  const std::size_t size = text.find('"', begin) - begin;
  return size == 0 ? text : text.replace(begin, size, "***");
}

void Compare(const std::vector<Field>& before, const std::vector<Field>& after, const std::string& prefix,
             std::vector<FieldChange>& changes) {
  std::map<std::string_view, const Field*> added;
  for (const Field& field : after) added[field.name] = &field;
  for (const Field& old : before) {
    const auto found = added.extract(old.name);
    const Field* const now = found ? found.mapped() : nullptr;
    if (now == nullptr) {
      changes.push_back({prefix + old.name, old.text, std::nullopt});
    } else if (!old.parts.empty() || !now->parts.empty()) {
      Compare(old.parts, now->parts, old.name + ".", changes);
    } else if (old.text != now->text || (old.text.contains("***") && old.bytes != now->bytes)) {
      changes.push_back({prefix + old.name, old.text, now->text});
    }
  }
  for (const auto& [name, field] : added) changes.push_back({prefix + field->name, std::nullopt, field->text});
}

}  // namespace

std::string DetailedValueText(std::string_view key, std::string_view value) {
  if (key.starts_with("__fd_clusters")) return WithoutNodeSecret(ReadableValueText(key, value));
  const auto decoded = FindDetailedType(key) == nullptr ? std::nullopt : Decode(key, value);
  if (!decoded) return ReadableValueText(key, value);
  const auto append = [](std::string* text, const Field& field) { text->append(field.name + ": " + field.text); };
  return std::string(decoded->type) + " { " + absl::StrJoin(decoded->fields, ", ", append) + " }";
}

std::vector<FieldChange> ChangedFields(std::string_view key, std::string_view before, std::string_view after) {
  std::vector<FieldChange> changes;
  const auto old = Decode(key, before);
  const auto now = Decode(key, after);
  if (old && now) Compare(old->fields, now->fields, "", changes);
  return changes;
}

}  // namespace metasrv::ctl
