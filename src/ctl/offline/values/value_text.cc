#include "ctl/offline/values/value_text.h"

#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>
#include <absl/time/time.h>

#include <absl/strings/str_replace.h>
#include <algorithm>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/parse.h"
#include "common/result.h"
#include "ctl/offline/values/columns.h"
#include "ctl/offline/values/grants.h"
#include "ctl/offline/values/stored_value.h"
#include "ctl/offline/values/value_types.h"

namespace metasrv::ctl {
namespace {

using Text = std::expected<std::string, std::string>;

std::string Joined(const std::vector<std::string>& parts, std::string_view open, std::string_view close) {
  return std::string(open) + absl::StrJoin(parts, ", ") + std::string(close);
}

// --- Times

// Converts a stored time to RFC 3339 in UTC. The input is RFC 3339, or "2024-01-01 00:00:00 UTC" with an optional
// fraction.
Text StoredTimeText(std::string_view stored) {
  const std::string rfc3339 = absl::StrReplaceAll({stored.data(), stored.size()}, {{" UTC", "Z"}, {" ", "T"}});
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, rfc3339, &time, nullptr))
    return std::unexpected("`" + std::string(stored) + "` is no time");
  std::string text = absl::FormatTime("%E4Y-%m-%dT%H:%M:%E9S", time, absl::UTCTimeZone());
  while (text.ends_with("000")) text.resize(text.size() - 3);
  if (text.ends_with('.')) text.pop_back();
  return text + "Z";
}

// --- Members

// One parsed item of StoredType::members, whose syntax value_types.h describes.
struct MemberSpec {
  std::string_view name;
  int field = 0;
  char type = 's';
  std::string_view argument;  // the argument in parentheses after the type letter
  bool is_optional = false;
  bool is_list = false;
  bool is_set = false;
  bool is_retired = false;
};

// Parses an item such as "name:20t?" or "type:2e(1=A)".
MemberSpec ParseMember(std::string_view text) {
  MemberSpec member;
  member.name = TakeUntil(text, ':');
  const std::size_t digits = text.find_first_not_of("0123456789");
  member.field = ParseNumber<int>(text.substr(0, digits)).value_or(0);
  member.type = text[digits];
  text.remove_prefix(digits + 1);
  if (text.starts_with('(')) {
    text.remove_prefix(1);
    member.argument = TakeUntil(text, ')');
  }
  member.is_optional = text == "?";
  member.is_list = text == "[]";
  member.is_set = text == "{}";
  member.is_retired = text == "-";
  return member;
}

Text MessageText(std::string_view name, std::string_view members, const WireFields& message);

std::expected<WireFields, std::string> ParseNested(std::string_view bytes) {
  return WireFields::Parse(bytes).transform_error(
      [](const std::string& error) { return "failed to decode Protobuf message: " + error; });
}

Text NamedText(std::string_view name, std::string_view bytes) {
  ASSIGN_OR_RETURN(const WireFields message, ParseNested(bytes));
  return MessageText(name, FindNamedType(name), message);
}

Text EnumText(std::uint64_t value, std::string_view names) {
  while (!names.empty()) {
    std::string_view name = TakeUntil(names, ',');
    if (ParseNumber(TakeUntil(name, '=')) == value) return std::string(name);
  }
  return std::unexpected(std::to_string(value) + " is no value of that enumeration");
}

std::expected<std::map<std::string, std::string>, std::string> MapOf(const WireFields& message, int field) {
  std::map<std::string, std::string> map;
  for (const std::string& bytes : message.Texts(field)) {
    ASSIGN_OR_RETURN(const WireFields pair, ParseNested(bytes));
    map[pair.Text(1)] = pair.Text(2);
  }
  return map;
}

Text MapText(const WireFields& message, const MemberSpec& member) {
  ASSIGN_OR_RETURN(const auto map, MapOf(message, member.field));
  std::vector<std::string> parts;
  for (const auto& [key, value] : map) {
    parts.push_back(QuotedText(key) + ": " + QuotedText(member.type == 'x' ? "***" : value));
  }
  return Joined(parts, "{", "}");
}

Text IdMapText(const WireFields& message, const MemberSpec& member) {
  std::map<std::uint64_t, std::string> parts;
  for (const std::string& bytes : message.Texts(member.field)) {
    ASSIGN_OR_RETURN(const WireFields pair, ParseNested(bytes));
    ASSIGN_OR_RETURN(parts[pair.Number(1)], NamedText(member.argument, pair.Text(2)));
  }
  return "{" + absl::StrJoin(parts, ", ", absl::PairFormatter(": ")) + "}";
}

Text PairsText(const WireFields& message, const MemberSpec& member) {
  std::vector<std::string> parts;
  const auto add = [&parts](const std::string& a, const std::string& b) {
    parts.push_back("(" + QuotedText(a) + ", " + QuotedText(b) + ")");
  };
  for (const std::string& bytes : message.Texts(member.field)) {
    ASSIGN_OR_RETURN(const WireFields pair, ParseNested(bytes));
    add(pair.Text(1), pair.Text(2));
  }
  if (parts.empty()) {
    ASSIGN_OR_RETURN(const auto map, MapOf(message, ParseNumber<int>(member.argument).value_or(0)));
    for (const auto& [a, b] : map) add(a, b);
  }
  return Joined(parts, "[", "]");
}

// Formats a message to the node that runs a task. It holds the whole task, or only the name of a deleted task.
Text TaskMessageText(int field, std::string_view name, const std::string& bytes) {
  constexpr int kOnlyName = 3;
  constexpr int kMessageWithName = 5;
  Text content;
  if (field == kOnlyName) {
    content = QuotedText(bytes);
  } else if (field == kMessageWithName) {
    ASSIGN_OR_RETURN(const auto message, WireFields::Parse(bytes));
    content = QuotedText(message.Text(1));
  } else {
    content = NamedText("Task", bytes);
  }
  return content ? Text(std::string(name) + "(" + *content + ")") : content;
}

Text OneOfText(const WireFields& message, const MemberSpec& member) {
  std::string_view alternatives = FindNamedType(member.argument);
  while (!alternatives.empty()) {
    std::string_view name = TakeUntil(alternatives, ' ');
    const int field = ParseNumber<int>(TakeUntil(name, '=')).value_or(0);
    if (!message.Has(field)) continue;
    return member.argument == "TaskMessage" ? TaskMessageText(field, name, message.Text(field))
                                            : NamedText(name, message.Text(field));
  }
  return std::unexpected(std::string(member.name) + " is missing, or of an unknown kind");
}

// Formats one boolean or integer.
std::string PlainText(char type, std::uint64_t number) {
  if (type == 'b') return number != 0 ? "true" : "false";
  return type == 'i' ? std::to_string(static_cast<std::int64_t>(number)) : std::to_string(number);
}

std::string RepeatedFieldText(const WireFields& message, const MemberSpec& member) {
  std::vector<std::string> parts;
  if (member.type == 's') {
    for (const std::string& text : message.Texts(member.field)) parts.push_back(QuotedText(text));
    return Joined(parts, "[", "]");
  }
  std::vector<std::uint64_t> numbers = message.Numbers(member.field);
  if (member.is_set) {
    const std::set<std::uint64_t> set(numbers.begin(), numbers.end());
    numbers.assign(set.begin(), set.end());
  }
  for (const std::uint64_t number : numbers) parts.push_back(PlainText(member.type, number));
  return member.is_set ? Joined(parts, "{", "}") : Joined(parts, "[", "]");
}

// Requires: the member is not a list, and is present if it is optional.
Text SingleFieldText(const WireFields& message, const MemberSpec& member) {
  switch (member.type) {
    case 's': return QuotedText(message.Text(member.field));
    case 't': {
      const std::string time = message.Text(member.field);
      return time.empty() ? std::unexpected(std::string(member.name) + " is missing") : StoredTimeText(time);
    }
    case 'm':
    case 'x': return MapText(message, member);
    case 'k': return IdMapText(message, member);
    case 'e': return EnumText(message.Number(member.field), member.argument);
    case 'M': return NamedText(member.argument, message.Text(member.field));
    case 'O': {
      if (member.field == 0) return OneOfText(message, member);
      const auto object = WireFields::Parse(message.Text(member.field));
      return object ? OneOfText(*object, member) : std::unexpected(object.error());
    }
    case 'G': return GrantsText(GrantsOf(message.Text(member.field)));
    case 'g': return GrantsText(GrantsOf(message.Text(member.field)), Privileges::kByName);
    case 'C': return ColumnsOf(message.Text(member.field)).transform(ColumnsText);
    case 'h': return QuotedText(message.Text(member.field).empty() ? "" : "***");
    case 'p': return PairsText(message, member);
    default: return PlainText(member.type, message.Number(member.field));
  }
}

Text SpecifiedText(const WireFields& message, const MemberSpec& member) {
  if (member.is_list || member.is_set) return RepeatedFieldText(message, member);
  const bool is_present = message.Has(member.field);
  if (member.type == 'N') {
    return is_present ? "<" + std::to_string(message.Text(member.field).size()) + " bytes>" : std::string("None");
  }
  if (member.type == 'l') {
    if (!is_present) return std::string("None");
    ASSIGN_OR_RETURN(const WireFields list, ParseNested(message.Text(member.field)));
    return "Some(" + RepeatedFieldText(list, {.name = {}, .field = 1}) + ")";
  }
  if (!member.is_optional) return SingleFieldText(message, member);
  if (!is_present) return std::string("None");
  const auto text = SingleFieldText(message, member);
  return text ? Text("Some(" + *text + ")") : text;
}

Text MessageText(std::string_view name, std::string_view members, const WireFields& message) {
  std::vector<std::string> parts;
  while (!members.empty()) {
    const MemberSpec member = ParseMember(TakeUntil(members, ' '));
    if (member.is_retired && !message.Has(member.field)) continue;
    const auto text = SpecifiedText(message, member);
    if (!text || name.empty()) return text;
    parts.push_back(std::string(member.name) + ": " + *text);
  }
  return parts.empty() ? std::string(name) : Joined(parts, std::string(name) + " { ", " }");
}

Text DecodeToText(const StoredType& type, std::string_view value) {
  ASSIGN_OR_RETURN(const auto message, ReadStoredValue(value));
  const auto version = type.has_version ? CheckVersion(message) : std::expected<void, std::string>();
  return version ? MessageText(type.shows_name ? type.name : "", type.members, message)
                 : std::unexpected(version.error());
}

}  // namespace

Text MemberText(const WireFields& message, std::string_view member) {
  return SpecifiedText(message, ParseMember(member));
}

std::vector<int> FieldsOfMember(std::string_view member) {
  const MemberSpec spec = ParseMember(member);
  if (spec.type == 'p') return {spec.field, ParseNumber<int>(spec.argument).value_or(0)};
  if (spec.field != 0) return {spec.field};
  std::vector<int> fields;
  for (std::string_view alternatives = FindNamedType(spec.argument); !alternatives.empty();) {
    std::string_view alternative = TakeUntil(alternatives, ' ');
    fields.push_back(ParseNumber<int>(TakeUntil(alternative, '=')).value_or(0));
  }
  return fields;
}

std::string DecodeErrorText(std::string_view key, const std::string& reason) {
  return "decode-error(" + std::string(key.substr(0, key.find('/') + 1)) + "): PbDecodeError: " + reason;
}

std::string ByteListText(std::string_view bytes) {
  return "[" + absl::StrJoin(std::vector<unsigned char>(bytes.begin(), bytes.end()), ", ") + "]";
}

std::string QuotedText(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    switch (c) {
      case '"': quoted += "\\\""; break;
      case '\\': quoted += "\\\\"; break;
      case '\n': quoted += "\\n"; break;
      case '\r': quoted += "\\r"; break;
      case '\t': quoted += "\\t"; break;
      case '\0': quoted += "\\0"; break;
      default:
        if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
          quoted += absl::StrFormat("\\u{%x}", c);
        } else {
          quoted += c;
        }
    }
  }
  return quoted + "\"";
}

std::string StoredValueText(std::string_view key, std::string_view value) {
  const StoredType* const type = FindStoredType(key);
  if (type == nullptr) return "unknown-prefix(" + std::to_string(value.size()) + " bytes)";
  const auto text = DecodeToText(*type, value);
  return text ? *text : DecodeErrorText(key, text.error());
}

std::optional<std::string> DecodedValueText(std::string_view key, std::string_view value) {
  const StoredType* const type = FindStoredType(key);
  if (type == nullptr) return std::nullopt;
  const auto text = DecodeToText(*type, value);
  return text ? std::optional(*text) : std::nullopt;
}

std::string ReadableValueText(std::string_view key, std::string_view value) {
  const bool is_text =
      std::ranges::all_of(value, [](char c) { return static_cast<unsigned char>(c) >= 0x20 && c != 0x7f; });
  return FindStoredType(key) == nullptr && is_text ? std::string(value) : StoredValueText(key, value);
}

}  // namespace metasrv::ctl
