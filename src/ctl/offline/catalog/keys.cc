#include "ctl/offline/catalog/keys.h"

#include <algorithm>
#include <span>
#include <unordered_map>

#include "common/hex.h"

namespace metasrv::ctl {
namespace {

// One segment of KeySpace::pattern.
struct PatternPart {
  enum class Type : std::uint8_t { kLiteral, kTenant, kObject, kAny, kRest };

  static PatternPart Of(std::string_view text) {
    if (text == "...") return {Type::kRest};
    if (text == "<tenant>") return {Type::kTenant};
    if (text == "<name>") return {Type::kAny};
    if (!text.starts_with('<')) return {Type::kLiteral, text};
    const bool is_id = text.ends_with(" id>");
    return {Type::kObject, text.substr(1, text.size() - (is_id ? 5 : 2)), is_id};
  }

  [[nodiscard]] bool Accepts(std::string_view segment) const {
    if (type != Type::kLiteral) return true;
    const std::size_t star = text.find('*');
    if (star == text.npos) return segment == text;
    return segment.starts_with(text.substr(0, star)) && segment.substr(star).ends_with(text.substr(star + 1));
  }

  Type type;
  std::string_view text = {};  // the literal, or the kind of the object
  bool is_id = false;
};

struct Pattern {
  using Type = PatternPart::Type;

  explicit Pattern(const KeySpace& row) : space(&row) {
    for (const std::string_view text : SegmentsOf(row.pattern)) parts.push_back(PatternPart::Of(text));
    has_tenant = std::ranges::count(parts, Type::kTenant, &PatternPart::type) > 0;
    const auto variable = std::ranges::find_if(
        parts, [](const PatternPart& part) { return part.type != Type::kLiteral && part.type != Type::kTenant; });
    const bool may_own = row.role != KeySpace::Role::kReference;
    if (may_own && variable != parts.end() && variable->type == Type::kObject) leading_object = *variable;
  }

  // A key matches if it has all literals and the first placeholder. So a key whose tail has changed in another version
  // of Databend still has its tenant and its type.
  [[nodiscard]] bool Matches(std::span<const std::string_view> segments) const {
    bool has_placeholder = false;
    for (std::size_t i = 0; i < parts.size(); ++i) {
      const Type type = parts[i].type;
      if (type == Type::kRest) return true;
      if (i == segments.size()) return has_placeholder && type != Type::kLiteral;
      if (!parts[i].Accepts(segments[i])) return false;
      has_placeholder |= type != Type::kLiteral;
    }
    return has_placeholder || segments.size() == parts.size();
  }

  [[nodiscard]] ObjectKey KeyOf(const ObjectRef& object, std::string_view tenant) const {
    ObjectKey key{{}, space->role == KeySpace::Role::kRecord};
    bool has_object = false;
    for (const PatternPart& part : parts) {
      if (!key.text.empty()) key.text += '/';
      key.is_prefix = has_object;
      if (key.is_prefix) break;
      has_object = part.type == Type::kObject;
      key.text += has_object ? object.segment : part.type == Type::kTenant ? tenant : part.text;
    }
    return key;
  }

  const KeySpace* space;
  std::vector<PatternPart> parts;
  bool has_tenant;
  std::optional<PatternPart> leading_object;  // the record's object, if only literals and the tenant precede it
};

class Patterns {
 public:
  static const Patterns& Get() {
    static const Patterns kPatterns;
    return kPatterns;
  }

  [[nodiscard]] const Pattern* Find(std::span<const std::string_view> segments) const {
    if (const auto rows = by_first_segment_.find(segments.front()); rows != by_first_segment_.end()) {
      for (const Pattern* pattern : rows->second) {
        if (pattern->Matches(segments)) return pattern;
      }
    }
    for (const Pattern* pattern : others_) {
      const bool begins_with_tenant = pattern->parts.front().type == Pattern::Type::kTenant;
      if (begins_with_tenant && segments.front().starts_with(kDatabendPrefix)) continue;
      if (pattern->Matches(segments)) return pattern;
    }
    return nullptr;
  }

  [[nodiscard]] std::span<const Pattern* const> OfKind(std::string_view kind) const {
    const auto rows = by_kind_.find(kind);
    return rows == by_kind_.end() ? std::span<const Pattern* const>() : rows->second;
  }

 private:
  Patterns() : all_(KeySpaces().begin(), KeySpaces().end()) {
    for (const Pattern& pattern : all_) {
      const PatternPart& first = pattern.parts.front();
      const bool is_fixed = first.type == Pattern::Type::kLiteral && !first.text.contains('*');
      (is_fixed ? by_first_segment_[first.text] : others_).push_back(&pattern);
      if (pattern.leading_object) by_kind_[pattern.leading_object->text].push_back(&pattern);
    }
  }

  const std::vector<Pattern> all_;
  std::unordered_map<std::string_view, std::vector<const Pattern*>> by_first_segment_;
  std::vector<const Pattern*> others_;
  std::unordered_map<std::string_view, std::vector<const Pattern*>> by_kind_;
};

}  // namespace

std::vector<std::string_view> SegmentsOf(std::string_view key) {
  std::vector<std::string_view> segments;
  segments.reserve(static_cast<std::size_t>(std::ranges::count(key, '/')) + 1);
  while (true) {
    const std::size_t slash = key.find('/');
    segments.push_back(key.substr(0, slash));
    if (slash == key.npos) return segments;
    key.remove_prefix(slash + 1);
  }
}

std::string EscapeSegment(std::string_view name) { return PercentEscape(name, "_", HexCase::kLower); }

std::string UnescapeSegment(std::string_view segment) { return PercentDecode(segment).value_or(std::string(segment)); }

std::optional<DatabendKey> DatabendKey::Parse(std::string_view key) {
  const std::vector<std::string_view> segments = SegmentsOf(key);
  const Pattern* const pattern = Patterns::Get().Find(segments);
  if (pattern == nullptr) return std::nullopt;
  const std::vector<PatternPart>& parts = pattern->parts;
  DatabendKey parsed{.space = pattern->space};
  for (std::size_t i = 0; i < std::min(parts.size(), segments.size()); ++i) {
    if (parts[i].type == Pattern::Type::kTenant) parsed.tenant = segments[i];
    if (parts[i].type == Pattern::Type::kObject)
      parsed.objects.push_back({parts[i].text, parts[i].is_id, std::string(segments[i])});
  }
  const bool is_open = parts.back().type == Pattern::Type::kRest;
  parsed.is_whole = is_open ? segments.size() + 1 >= parts.size() : segments.size() == parts.size();
  parsed.begins_with_object = pattern->leading_object && !parsed.objects.empty();
  return parsed;
}

std::span<const ObjectRef> DatabendKey::Owners() const {
  const bool is_reference = space->role == KeySpace::Role::kReference && !objects.empty();
  return is_reference ? std::span(objects).last(1) : std::span(objects);
}

const KeySpace* KeySpaceOf(std::string_view key) {
  const Pattern* const pattern = Patterns::Get().Find(SegmentsOf(key));
  return pattern == nullptr ? nullptr : pattern->space;
}

std::vector<ObjectKey> KeysOf(const ObjectRef& object, std::string_view tenant) {
  std::vector<ObjectKey> keys;
  for (const Pattern* pattern : Patterns::Get().OfKind(object.kind)) {
    const bool is_wanted = pattern->space->role == KeySpace::Role::kRecord || !pattern->has_tenant;
    if (is_wanted && pattern->leading_object->is_id == object.is_id) keys.push_back(pattern->KeyOf(object, tenant));
  }
  return keys;
}

std::optional<std::string> MainKeyOf(const ObjectRef& object, std::string_view tenant) {
  for (const Pattern* pattern : Patterns::Get().OfKind(object.kind)) {
    if (pattern->space->role == KeySpace::Role::kRecord && pattern->leading_object->is_id == object.is_id)
      return pattern->KeyOf(object, tenant).text;
  }
  return std::nullopt;
}

bool HasNoPrefix(std::string_view key) { return !key.starts_with(kDatabendPrefix) && !key.contains('/'); }

}  // namespace metasrv::ctl
