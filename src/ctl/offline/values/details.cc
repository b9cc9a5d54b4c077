#include "ctl/offline/values/details.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <expected>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "ctl/offline/values/columns.h"
#include "ctl/offline/values/stored_value.h"
#include "ctl/offline/values/value_text.h"
#include "ctl/offline/values/value_types.h"

namespace metasrv::ctl {
namespace {

constexpr std::string_view kNotDecoded = "(not decoded)";
constexpr int kComparedDepthMax = 16;

struct Field {
  std::string name;
  std::string text;
  std::vector<std::string> bytes = {};           // the raw values, which reveal a change that the text does not show
  std::optional<std::vector<Field>> parts = {};  // the entries of a map, or the columns of a schema
};

struct Decoded {
  WireFields message;
  std::vector<Field> fields = {};
  std::set<int> described = {kVersionField, kMinReaderVersionField};  // the protobuf fields that its type knows
};

// Requires: MemberText has decoded the field.
std::optional<std::vector<Field>> PartsOf(const WireFields& message, int field, char type) {
  std::vector<Field> parts;
  if (type == 'C') {
    std::vector<Column> columns = ColumnsOf(message.Text(field)).value();
    for (auto& [name, definition, bytes] : columns)
      parts.push_back({std::move(name), std::move(definition), {std::move(bytes)}});
    return parts;
  }
  if (type != 'm') return std::nullopt;
  for (const std::string& bytes : message.Texts(field)) {
    const WireFields pair = WireFields::Parse(bytes).value();
    parts.push_back({pair.Text(1), QuotedText(pair.Text(2))});
  }
  return parts;
}

// Adds a field, or replaces its brief form. `member` is one item in the syntax of StoredType::members. Errors: why it
// cannot be decoded.
std::expected<void, std::string> AddField(std::string_view member, Decoded& decoded) {
  const std::vector<int> numbers = FieldsOfMember(member);
  decoded.described.insert_range(numbers);
  const auto text = MemberText(decoded.message, member);
  const std::string_view name = TakeUntil(member, ':');
  auto field = std::ranges::find(decoded.fields, name, &Field::name);
  std::vector<std::string> bytes;
  for (const int number : numbers) bytes.append_range(decoded.message.Texts(number));
  // An absent field has nothing to show, but a oneof of the message itself may have an unknown alternative.
  if (!text && bytes.empty() && !member.starts_with('0')) return std::unexpected(text.error());
  if (field == decoded.fields.end()) field = decoded.fields.insert(field, {std::string(name), {}});
  field->bytes = std::move(bytes);
  if (!text) {
    field->text.append(field->text.empty() ? "" : " ").append(kNotDecoded);
    return std::unexpected(text.error());
  }
  field->text = *text;
  field->parts = PartsOf(decoded.message, numbers.front(), member[member.find_first_not_of("0123456789")]);
  return {};
}

const StoredType* FindAnyType(std::string_view key) {
  const StoredType* const brief = FindStoredType(key);
  return brief != nullptr ? brief : FindDetailedType(key);
}

std::expected<Decoded, std::string> Decode(const StoredType& type, std::string_view key, std::string_view value) {
  ASSIGN_OR_RETURN(WireFields message, ReadStoredValue(value));
  if (type.has_version) RETURN_IF_ERROR(CheckVersion(message));
  Decoded decoded{std::move(message)};
  for (std::string_view members = type.members; !members.empty();)
    RETURN_IF_ERROR(AddField(TakeUntil(members, ' '), decoded));
  // If a detailed member cannot be decoded, the field keeps its brief form and says so.
  const StoredType* const detailed = FindDetailedType(key);
  for (std::string_view members = detailed != nullptr ? detailed->members : ""; !members.empty();)
    std::ignore = AddField(TakeUntil(members, ' '), decoded);
  return decoded;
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

// Returns the fields of either message.
std::set<int> FieldsOfBoth(const WireFields& a, const WireFields& b) {
  std::set<int> fields(std::from_range, a.Fields());
  fields.insert_range(b.Fields());
  return fields;
}

// Compares the values of a field without their order and their versions, which change with the program that writes
// them.
bool HaveSameContent(std::vector<std::string> before, std::vector<std::string> after, int depth = 0) {
  std::ranges::sort(before);
  std::ranges::sort(after);
  return std::ranges::equal(before, after, [depth](const std::string& old_bytes, const std::string& new_bytes) {
    if (old_bytes == new_bytes) return true;
    const auto a = WireFields::Parse(old_bytes);
    const auto b = WireFields::Parse(new_bytes);
    if (!a || !b || depth == kComparedDepthMax) return false;
    return std::ranges::all_of(FieldsOfBoth(*a, *b), [&](int field) {
      if (field == kVersionField || field == kMinReaderVersionField) return true;
      return a->Scalars(field) == b->Scalars(field) && HaveSameContent(a->Texts(field), b->Texts(field), depth + 1);
    });
  });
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
    } else if (old.parts && now->parts) {
      Compare(*old.parts, *now->parts, old.name + ".", changes);
    } else if (old.text != now->text) {
      changes.push_back({prefix + old.name, old.text, now->text});
    } else if (old.bytes != now->bytes && !HaveSameContent(old.bytes, now->bytes)) {
      const char* const remark = old.text.contains("***") ? "" : " (differs in a part that is not shown)";
      changes.push_back({prefix + old.name, old.text, now->text + remark});
    }
  }
  for (const auto& [name, field] : added) changes.push_back({prefix + field->name, std::nullopt, field->text});
}

// The content of such a field is not shown, because it may be a secret.
void CompareUndescribed(const Decoded& before, const Decoded& after, std::vector<FieldChange>& changes) {
  const WireFields& a = before.message;
  const WireFields& b = after.message;
  for (const int field : FieldsOfBoth(a, b)) {
    if (before.described.contains(field)) continue;
    if (a.Scalars(field) == b.Scalars(field) && HaveSameContent(a.Texts(field), b.Texts(field))) continue;
    const auto text = [field](const WireFields& message) {
      return message.Has(field) ? std::optional<std::string>(kNotDecoded) : std::nullopt;
    };
    changes.push_back({"field " + std::to_string(field), text(a), text(b)});
  }
}

}  // namespace

std::string DetailedValueText(std::string_view key, std::string_view value) {
  if (key.starts_with("__fd_clusters")) return WithoutNodeSecret(ReadableValueText(key, value));
  if (FindDetailedType(key) == nullptr) return ReadableValueText(key, value);
  const StoredType& type = *FindAnyType(key);
  const auto decoded = Decode(type, key, value);
  if (!decoded) return DecodeErrorText(key, decoded.error());
  const auto append = [](std::string* text, const Field& field) { text->append(field.name + ": " + field.text); };
  return std::string(type.name) + " { " + absl::StrJoin(decoded->fields, ", ", append) + " }";
}

std::optional<std::string> WhyUndecodable(std::string_view key, std::string_view value) {
  const StoredType* const type = FindAnyType(key);
  if (type == nullptr) return std::nullopt;
  const auto decoded = Decode(*type, key, value);
  return decoded ? std::nullopt : std::optional(decoded.error());
}

std::optional<std::vector<FieldChange>> ChangedFields(std::string_view key, std::string_view before,
                                                      std::string_view after) {
  std::vector<FieldChange> changes;
  const StoredType* const type = FindAnyType(key);
  if (type == nullptr || before == after) return changes;
  const auto old = Decode(*type, key, before);
  const auto now = Decode(*type, key, after);
  if (!old || !now) return std::nullopt;
  Compare(old->fields, now->fields, "", changes);
  CompareUndescribed(*old, *now, changes);
  return changes;
}

}  // namespace metasrv::ctl
