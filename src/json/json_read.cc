#include "json/json_read.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <limits>

#include "common/check.h"
#include "json/knobs.h"
#include "sm/validate.h"

namespace metasrv::json {
namespace {

using simdjson::error_code;
using simdjson::ondemand::json_type;

// Deeper texts are refused (export-format.md §1.2).
constexpr int kMaxDepth = 127;

constexpr int kLevelsOfPredicate = 2;
constexpr int kPredicatesMax = sm::kPredicateDepthMax + 1;  // the innermost may be a condition

std::string Quoted(std::string_view name) { return "`" + std::string(name) + "`"; }

std::string UnknownVariant(std::string_view name, const auto& alternatives) {
  std::string text = "unknown variant " + Quoted(name) + ", expected ";
  if (alternatives.size() > 1) text += "one of ";
  bool first = true;
  for (const auto& alternative : alternatives) {
    if (!first) text += ", ";
    first = false;
    text += Quoted(alternative.name);
  }
  return text;
}

// The row of `table` with this name, or null.
auto* Find(const auto& table, std::string_view name) {
  const auto at = std::ranges::find_if(table, [name](const auto& row) { return row.name == name; });
  return at == table.end() ? nullptr : &*at;
}

constexpr auto kReadMember = [](const Member& member, Cursor value) { return member.read(value); };

// Writes the bytes whose numbers follow, with one comma between two and a bracket at the end, to `to`; their end, or
// null when the text is anything else. A number and what ends it have at most four characters. They are taken at once,
// because the lengths of the numbers are random to a processor that predicts branches. Reads up to three characters
// more.
char* ScanBytes(const char* text, char* to) {
  if (*text == ']') return to;
  while (true) {
    std::uint32_t characters = 0;
    std::memcpy(&characters, text, sizeof(characters));
    if constexpr (std::endian::native == std::endian::big) characters = __builtin_bswap32(characters);
    characters ^= 0x30303030;  // a digit is its value now, and neither a comma nor a bracket is below 16
    const int length = std::countr_zero(characters & 0xf0f0f0f0) / 8;
    if (length < 1 || length > 3) return nullptr;
    const std::uint32_t digits = characters << (32 - 8 * length);  // the last one on top
    const std::uint32_t value = 100 * (digits >> 8 & 0xf) + 10 * (digits >> 16 & 0xf) + (digits >> 24);
    const bool has_other = ((digits + 0x06060606) & 0xf0f0f0f0) != 0;  // one of ":;<=>?"
    const bool leading_zero = (characters & 0xff) == 0 && length > 1;
    if (has_other | leading_zero | (value > 255)) return nullptr;
    *to++ = static_cast<char>(value);
    text += length;
    if (*text == ']') return to;
    if (*text++ != ',') return nullptr;
  }
}

// `end` is the first closing bracket from `begin` on.
bool ScanBytesInto(std::string& out, const char* begin, const char* end) {
  bool is_plain = false;
  // A byte takes at least two characters.
  out.resize_and_overwrite(static_cast<std::size_t>(end - begin) / 2 + 1, [&](char* to, std::size_t) {
    const char* const last = ScanBytes(begin, to);
    is_plain = last != nullptr;
    return is_plain ? static_cast<std::size_t>(last - to) : 0;
  });
  return is_plain;
}

// How many bytes `text` begins with that are whole characters in UTF-8.
std::size_t ValidUtf8(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size()) {
    const auto lead = static_cast<unsigned char>(text[at]);
    const std::size_t length = lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    if (!simdjson::validate_utf8(text.substr(at, length))) return at;
    at += length;
  }
  return text.size();
}

// Where the first string with a raw control character has it.
std::size_t ControlCharacterInString(std::string_view text) {
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (in_string && static_cast<unsigned char>(text[at]) < 0x20) return at;
    if (text[at] == '"') in_string = !in_string;
    if (in_string && text[at] == '\\') ++at;
  }
  return text.size();
}

// Where something follows the array or object that `text` begins with; npos when nothing does, or it has no end.
std::size_t TrailingCharacters(std::string_view text) {
  bool in_string = false;
  int depth = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') in_string = !in_string;
    if (in_string) {
      if (c == '\\') ++at;
      continue;
    }
    if (c == '{' || c == '[') ++depth;
    if ((c == '}' || c == ']') && --depth == 0) return text.find_first_not_of(" \t\r\n", at + 1);
  }
  return std::string_view::npos;
}

// Where the library found what it refuses before it reads values; it does not tell.
std::size_t FirstFault(std::string_view text, error_code error) {
  switch (error) {
    case simdjson::UTF8_ERROR: return ValidUtf8(text);
    case simdjson::UNESCAPED_CHARS: return ControlCharacterInString(text);
    default: return text.size();
  }
}

}  // namespace

Member Required(std::string_view name, ReadFn read) { return {name, true, read}; }
Member Optional(std::string_view name, ReadFn read) { return {name, false, read}; }
Member Ignored(std::string_view name) {
  return Optional(name, [](Cursor c) { return c.Skip(); });
}

Alternative Unit(std::string_view name, ReadFn chosen) { return {name, true, chosen}; }
Alternative With(std::string_view name, ReadFn content) { return {name, false, content}; }

bool Cursor::Fail(std::string reason) const { return FailAt(Column(), std::move(reason)); }

bool Cursor::FailAt(std::size_t column, std::string reason) const {
  if (!context_->error.has_value()) context_->error = ParseError{std::move(reason), column};
  return false;
}

bool Cursor::FailUnknownAt(std::size_t column, std::string reason) const {
  if (context_->error.has_value() || context_->unknown == UnknownMembers::kIgnore) {
    return FailAt(column, std::move(reason));
  }
  reason += kNeedsNewerRelease;
  context_->error = ParseError{.reason = std::move(reason), .column = column, .is_unknown = true};
  return false;
}

bool Cursor::FailTooDeep() const {
  if (!context_->error.has_value()) context_->error = ParseError{"recursion limit exceeded", Column(), true};
  return false;
}

std::size_t Cursor::Column() const {
  const char* at = nullptr;
  const bool known = context_->document->current_location().get(at) == simdjson::SUCCESS;
  const std::string_view text = context_->text;
  return 1 +
         (known && at >= text.data() ? std::min(static_cast<std::size_t>(at - text.data()), text.size()) : text.size());
}

bool Cursor::FailJson(error_code error, std::string_view expected) const {
  switch (error) {
    case simdjson::INCORRECT_TYPE: return Fail("invalid type: expected " + std::string(expected));
    case simdjson::NUMBER_ERROR:
    case simdjson::NUMBER_OUT_OF_RANGE: return Fail("invalid number: expected " + std::string(expected));
    case simdjson::INCOMPLETE_ARRAY_OR_OBJECT: {
      // The library looks only at how the text ends.
      const std::size_t rest = TrailingCharacters(context_->text);
      if (rest != std::string_view::npos) return FailAt(rest + 1, "trailing characters");
      return FailAt(context_->text.size() + 1, "JSON document ended early in the middle of an object or array.");
    }
    default: return Fail(simdjson::error_message(error));
  }
}

bool Cursor::Count(Element element) const {
  return !counts_elements() || (*context_->count)(element) || Fail("too many elements");
}

bool Cursor::Enter() const {
  if (++context_->depth <= kMaxDepth) return true;
  return FailTooDeep();
}

simdjson::simdjson_result<json_type> Cursor::Type() { return IsRoot() ? context_->document->type() : value_->type(); }

simdjson::simdjson_result<simdjson::ondemand::object> Cursor::GetObject() {
  return IsRoot() ? context_->document->get_object() : value_->get_object();
}

simdjson::simdjson_result<simdjson::ondemand::array> Cursor::GetArray() {
  return IsRoot() ? context_->document->get_array() : value_->get_array();
}

bool Cursor::EachMember(const auto& entry) {
  if (!Enter()) return false;
  simdjson::ondemand::object object;
  if (auto error = GetObject().get(object)) return FailJson(error, "an object");
  for (auto result : object) {
    simdjson::ondemand::field field;
    if (auto error = std::move(result).get(field)) return FailJson(error, "a member");
    std::string_view name;
    if (auto error = field.unescaped_key().get(name)) return FailJson(error, "a member name");
    if (!entry(name, Cursor(context_, field.value()))) return false;
  }
  Leave();
  return true;
}

bool Cursor::Predicate(const ReadFn& read) {
  if (context_->predicates == kPredicatesMax) return FailTooDeep();
  ++context_->predicates;
  context_->depth -= kLevelsOfPredicate;
  const bool ok = read(*this);
  context_->depth += kLevelsOfPredicate;
  --context_->predicates;
  return ok;
}

bool Cursor::Map(const std::function<bool(std::string_view, Cursor)>& entry) { return EachMember(entry); }

bool Cursor::MemberBy(const auto& member, const auto& read, std::uint32_t bit, std::uint32_t* seen, Cursor value) {
  if ((*seen & bit) != 0) return Fail("duplicate field " + Quoted(member.name));
  *seen |= bit;
  bool null = false;
  if (!member.required && !value.IsNull(&null)) return false;
  return null || read(member, value);
}

// An unknown member is reported only at the end of its object, so that the error also names a missing member,
// which it may have replaced.
bool Cursor::ObjectBy(const auto& members, UnknownMembers unknown, const auto& read) {
  std::uint32_t seen = 0;
  std::optional<ParseError> first_unknown;
  auto entry = [&](std::string_view name, Cursor value) {
    if (const auto* member = Find(members, name)) {
      return MemberBy(*member, read, 1u << (member - &*members.begin()), &seen, value);
    }
    if (unknown == UnknownMembers::kRefuse && !first_unknown) {
      first_unknown = ParseError{"unknown field " + Quoted(name), Column()};
    }
    return value.Skip();
  };
  if (!EachMember(entry)) return false;
  std::uint32_t bit = 1;
  for (const auto& member : members) {
    if (member.required && (seen & bit) == 0) {
      const std::string missing = "missing field " + Quoted(member.name);
      return first_unknown ? FailUnknown(missing + ", " + first_unknown->reason) : Fail(missing);
    }
    bit <<= 1;
  }
  return !first_unknown || FailUnknownAt(first_unknown->column, std::move(first_unknown->reason));
}

bool Cursor::Object(std::initializer_list<Member> members) { return ObjectBy(members, context_->unknown, kReadMember); }

bool Cursor::OpenObject(std::initializer_list<Member> members) {
  return ObjectBy(members, UnknownMembers::kIgnore, kReadMember);
}

bool Cursor::Object(std::span<const KnownName> members, const ReadNth& read) {
  return ObjectBy(members, context_->unknown, [&](const KnownName& member, Cursor value) {
    return read(static_cast<std::size_t>(&member - members.data()), value);
  });
}

bool Cursor::UnitBy(const auto& alternatives, const auto& read) {
  std::string name;
  if (!String(&name)) return false;
  const auto* chosen = Find(alternatives, name);
  if (chosen == nullptr) return FailUnknown(UnknownVariant(name, alternatives));
  if (!chosen->unit) return Fail("invalid type: unit variant " + Quoted(name) + " needs a content");
  return read(*chosen, *this);
}

bool Cursor::ContentBy(const auto& alternatives, const auto& read) {
  bool found = false;
  auto entry = [&](std::string_view name, Cursor value) {
    if (found) return value.Fail("an enum object must have exactly one member");
    found = true;
    const auto* chosen = Find(alternatives, name);
    if (chosen == nullptr) return value.FailUnknown(UnknownVariant(name, alternatives));
    if (!chosen->unit) return read(*chosen, value);
    bool null = false;
    if (!value.IsNull(&null)) return false;
    return null ? read(*chosen, value) : value.Fail("unit variant " + Quoted(name) + " has a content");
  };
  return EachMember(entry) && (found || Fail("an enum object must have exactly one member"));
}

bool Cursor::VariantBy(const auto& alternatives, const auto& read) {
  json_type type;
  if (auto error = Type().get(type)) return FailJson(error, "an enum");
  return type == json_type::string ? UnitBy(alternatives, read) : ContentBy(alternatives, read);
}

bool Cursor::Variant(std::initializer_list<Alternative> alternatives) {
  return VariantBy(alternatives, [](const Alternative& chosen, Cursor value) { return chosen.read(value); });
}

bool Cursor::Variant(std::span<const KnownName> alternatives, const ReadNth& read) {
  return VariantBy(alternatives, [&](const KnownName& chosen, Cursor value) {
    return read(static_cast<std::size_t>(&chosen - alternatives.data()), value);
  });
}

bool Cursor::EachElement(const auto& element) {
  if (!Enter()) return false;
  simdjson::ondemand::array array;
  if (auto error = GetArray().get(array)) return FailJson(error, "an array");
  for (auto result : array) {
    simdjson::ondemand::value value;
    if (auto error = std::move(result).get(value)) return FailJson(error, "an element");
    if (!element(Cursor(context_, value))) return false;
  }
  Leave();
  return true;
}

bool Cursor::Array(const ReadFn& element) { return EachElement(element); }

bool Cursor::U64(std::uint64_t* out) { return U64UpTo(std::numeric_limits<std::uint64_t>::max(), out); }

bool Cursor::U64UpTo(std::uint64_t max, std::uint64_t* out) {
  const std::size_t column = Column();
  if (auto error = value_->get_uint64().get(*out)) return FailJson(error, "an unsigned integer");
  return *out <= max || FailAt(column, "number out of range: expected at most " + std::to_string(max));
}

bool Cursor::I64(std::int64_t* out) {
  auto error = value_->get_int64().get(*out);
  return error == simdjson::SUCCESS || FailJson(error, "an integer");
}

bool Cursor::Bool(bool* out) {
  auto error = value_->get_bool().get(*out);
  return error == simdjson::SUCCESS || FailJson(error, "true or false");
}

bool Cursor::String(std::string* out) {
  const std::size_t column = Column();
  std::string_view text;
  const error_code error = value_->get_string().get(text);
  if (error == simdjson::STRING_ERROR) return FailAt(column, simdjson::error_message(error));
  if (error != simdjson::SUCCESS) return FailJson(error, "a string");
  // An escaped half of a surrogate pair would not be UTF-8.
  if (!simdjson::validate_utf8(text)) return FailAt(column, "a string holds half of a surrogate pair");
  out->assign(text);
  return true;
}

// Reads the array if it is written as every known writer does, "[1,2,255]"; false, and nothing is read, otherwise. Most
// of a backup consists of these numbers.
bool Cursor::PlainBytes(std::string* out) {
  const char* begin = nullptr;
  if (context_->document->current_location().get(begin) != simdjson::SUCCESS || *begin != '[') return false;
  const char* const end = std::strchr(begin, ']');
  if (end == nullptr) return false;
  if (!ScanBytesInto(*out, begin + 1, end)) return false;
  if (begin == context_->cut_at) {
    *out = std::move(*context_->cut_bytes);
    context_->cut_at = nullptr;
  }
  simdjson::ondemand::array array;
  std::string_view text;
  return !GetArray().get(array) && !array.raw_json().get(text);
}

bool Cursor::Bytes(std::string* out) {
  if (PlainBytes(out)) return Enter() && (Leave(), true);
  out->clear();
  return EachElement([out](Cursor c) {
    std::uint64_t byte = 0;
    if (!c.U64UpTo(255, &byte)) return false;
    out->push_back(static_cast<char>(byte));
    return true;
  });
}

bool Cursor::IsNull(bool* out) {
  *out = false;
  if (IsRoot()) return true;
  json_type type;
  if (auto error = value_->type().get(type)) return FailJson(error, "a value");
  if (type != json_type::null) return true;
  auto error = value_->is_null().get(*out);
  return error == simdjson::SUCCESS || FailJson(error, "null");
}

bool Cursor::Skip() {
  if (!Count(Element::kIgnored)) return false;
  json_type type;
  if (auto error = Type().get(type)) return FailJson(error, "a value");
  switch (type) {
    case json_type::array: return Array([](Cursor c) { return c.Skip(); });
    case json_type::object: return Map([](std::string_view, Cursor c) { return c.Skip(); });
    case json_type::boolean: {
      bool ignored = false;
      return Bool(&ignored);
    }
    case json_type::null: {
      bool ignored = false;
      return IsNull(&ignored);
    }
    case json_type::string: {
      std::string ignored;
      return String(&ignored);
    }
    case json_type::number: {
      double ignored = 0;
      auto error = value_->get_double().get(ignored);
      return error == simdjson::SUCCESS || FailJson(error, "a number");
    }
  }
  return Fail("not a JSON value");
}

void JsonParser::MakeRoom(std::size_t size) {
  if (padded_.capacity() > knobs.kept_buffer_bytes && size <= knobs.kept_buffer_bytes) {
    parser_ = simdjson::ondemand::parser();
    padded_.clear();
    padded_.shrink_to_fit();
  }
  padded_.resize(size + simdjson::SIMDJSON_PADDING);
}

void JsonParser::Pad(std::string_view head, std::string_view tail) {
  MakeRoom(head.size() + tail.size());
  const auto end = std::ranges::copy(tail, std::ranges::copy(head, padded_.begin()).out).out;
  std::fill_n(end, simdjson::SIMDJSON_PADDING, '\0');
}

std::optional<ParseError> JsonParser::Parse(std::string_view text, const ReadFn& read, const CountElement& count) {
  Pad(text, {});
  ReadContext context{.count = count ? &count : nullptr};
  return ReadPadded(context, read);
}

bool JsonParser::ParseEndingInBytes(std::string_view text, std::string_view after, const ReadFn& read) {
  constexpr std::size_t kListCharactersMin = 64;
  constexpr std::size_t kReadAhead = 3;  // of ScanBytes
  CHECK(after.size() >= kReadAhead);
  if (text.size() <= after.size() || !text.ends_with(after)) return false;
  const std::size_t close = text.size() - after.size() - 1;
  const auto* const open = static_cast<const char*>(memrchr(text.data(), '[', close));
  if (open == nullptr) return false;
  const auto head = static_cast<std::size_t>(open + 1 - text.data());
  std::string bytes;
  if (close - head < kListCharactersMin || text.find(']', head) != close ||
      !ScanBytesInto(bytes, open + 1, &text[close]))
    return false;
  Pad(text.substr(0, head), text.substr(close));
  ReadContext context{.cut_at = &padded_[head - 1], .cut_bytes = &bytes};
  return !ReadPadded(context, read) && context.cut_at == nullptr;
}

std::optional<ParseError> JsonParser::ReadPadded(ReadContext& context, const ReadFn& read) {
  context.unknown = unknown_;
  context.text = std::string_view(padded_).substr(0, padded_.size() - simdjson::SIMDJSON_PADDING);
  simdjson::ondemand::document document;
  simdjson::padded_string_view padded(padded_.data(), context.text.size(), padded_.size());
  if (auto error = parser_.iterate(padded).get(document)) {
    return ParseError{simdjson::error_message(error), FirstFault(context.text, error) + 1};
  }
  context.document = &document;
  Cursor root(&context);
  if (document.is_scalar().value_unsafe()) {
    root.Fail("expected an array or an object");
  } else if (read(root) && document.current_location().error() != simdjson::OUT_OF_BOUNDS) {
    root.Fail("trailing characters");
  }
  context.document = nullptr;
  return std::move(context.error);
}

}  // namespace metasrv::json
