#include "ctl/init/toml_editor.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "common/check.h"

namespace metasrv::ctl {
namespace {

struct KeyPath {
  std::string table;  // empty for the root table
  std::string key;
};

KeyPath SplitKeyPath(const std::string& path) {
  const std::size_t dot = path.rfind('.');
  return dot == std::string::npos ? KeyPath{"", path} : KeyPath{path.substr(0, dot), path.substr(dot + 1)};
}

// Returns the table at the dotted `path`, and creates it if it is absent.
toml::table& TableAt(toml::table& root, const std::string& path) {
  toml::table* table = &root;
  for (const std::string& name : std::vector<std::string>(absl::StrSplit(path, '.', absl::SkipEmpty()))) {
    table = table->emplace<toml::table>(name).first->second.as_table();
    CHECK(table != nullptr);
  }
  return *table;
}

// Converts a toml++ position to a byte offset. toml++ counts lines from 1, and columns in code points from 1.
std::size_t OffsetOf(const std::string& text, toml::source_position position) {
  std::size_t offset = 0;
  for (std::size_t line = 1; line < position.line && offset < text.size(); ++line)
    offset = std::min(text.find('\n', offset), text.size() - 1) + 1;
  for (std::size_t column = 1; column < position.column && offset < text.size(); ++column) {
    ++offset;
    while (offset < text.size() && (static_cast<unsigned char>(text[offset]) & 0xC0U) == 0x80U) ++offset;
  }
  return offset;
}

std::string Spliced(std::string text, toml::source_position begin, toml::source_position end, const std::string& with) {
  const std::size_t from = OffsetOf(text, begin);
  return text.replace(from, OffsetOf(text, end) - from, with);
}

std::string WithoutLines(const std::string& text, toml::source_index first, toml::source_index last) {
  return Spliced(text, {first, 1}, {last + 1, 1}, "");
}

std::string WithFinalNewline(const std::string& text) {
  return text.empty() || text.ends_with('\n') ? text : text + "\n";
}

// Returns the line on which the table's last value ends, ignoring subtables, or `header_line` if it has no value.
toml::source_index LastLineOf(const toml::table& table, toml::source_index header_line) {
  toml::source_index last = header_line;
  for (const auto& [key, node] : table) {
    if (!node.is_table() && !node.is_array_of_tables()) last = std::max(last, node.source().end.line);
  }
  return last;
}

// Returns the first of `edits` that parses to `wanted`, or else `wanted` as toml++ formats it.
std::string PickEquivalentEdit(const toml::table& wanted, const std::vector<std::string>& edits) {
  const auto means_wanted = [&wanted](const std::string& edit) {
    try {
      return toml::parse(edit) == wanted;
    } catch (const toml::parse_error&) {
      return false;
    }
  };
  if (const auto edit = std::ranges::find_if(edits, means_wanted); edit != edits.end()) return *edit;
  std::ostringstream text;
  text << toml::toml_formatter(wanted, toml::format_flags::allow_unicode_strings) << '\n';
  return text.str();
}

// Adds the values of `table` and of its subtables to `values`, by their dotted keys.
void Flatten(const toml::table& table, const std::string& prefix, toml::table& values) {
  for (const auto& [key, value] : table) {
    const std::string path = prefix + std::string(key.str());
    value.is_table() ? Flatten(*value.as_table(), path + ".", values) : void(values.insert(path, value));
  }
}

}  // namespace

void TomlEditor::Set(const std::string& path, const std::string& value) {
  const auto [table_path, key] = SplitKeyPath(path);
  const std::string line = key + " = " + value + "\n";
  toml::table root = toml::parse(text_);
  toml::table& table = TableAt(root, table_path);
  std::vector<std::string> edits;
  if (const toml::node* const old = table.get(key)) {
    edits = {Spliced(text_, old->source().begin, old->source().end, value)};
  } else {
    const toml::source_index next = LastLineOf(table, table_path.empty() ? 0 : table.source().begin.line) + 1;
    edits = {Spliced(WithFinalNewline(text_), {next, 1}, {next, 1}, line),
             WithFinalNewline(text_) + "\n[" + table_path + "]\n" + line};
  }
  toml::parse(line).at(key).visit([&table, &name = key](const auto& node) { table.insert_or_assign(name, node); });
  text_ = PickEquivalentEdit(root, edits);
}

void TomlEditor::Erase(const std::string& path) {
  toml::table root = toml::parse(text_);
  const toml::node* const old = root.at_path(path).node();
  if (old == nullptr) return;
  const std::string edit = WithoutLines(text_, old->source().begin.line, old->source().end.line);
  const auto [table_path, key] = SplitKeyPath(path);
  TableAt(root, table_path).erase(key);
  text_ = PickEquivalentEdit(root, {edit});
}

void TomlEditor::AppendTable(const std::string& path, const Fields& fields) {
  const auto [table_path, key] = SplitKeyPath(path);
  const std::string lines = absl::StrJoin(fields, "\n", absl::PairFormatter(" = ")) + "\n";
  toml::table root = toml::parse(text_);
  toml::array* const array = TableAt(root, table_path).emplace<toml::array>(key).first->second.as_array();
  CHECK(array != nullptr);
  array->push_back(toml::parse(lines));
  text_ = PickEquivalentEdit(root, {WithFinalNewline(text_) + "\n[[" + path + "]]\n" + lines});
}

void TomlEditor::EraseTable(const std::string& path, std::size_t index) {
  toml::table root = toml::parse(text_);
  toml::array* const array = root.at_path(path).as_array();
  CHECK(array != nullptr && array->is_array_of_tables() && index < array->size());
  const toml::table& table = *array->at(index).as_table();
  const toml::source_index header = table.source().begin.line;
  const std::string edit = WithoutLines(text_, header, LastLineOf(table, header));
  array->erase(array->begin() + static_cast<std::ptrdiff_t>(index));
  text_ = PickEquivalentEdit(root, {edit});
}

std::set<std::string> DifferingKeys(const std::string& one, const std::string& other) {
  std::array<toml::table, 2> values;
  Flatten(toml::parse(one), "", values[0]);
  Flatten(toml::parse(other), "", values[1]);
  std::set<std::string> keys;
  for (const toml::table& side : values) {
    for (const auto& [key, value] : side) {
      const auto alone = [&key](const toml::table& all) {
        toml::table single;
        if (const toml::node* found = all.get(key)) single.insert(key, *found);
        return single;
      };
      if (alone(values[0]) != alone(values[1])) keys.emplace(key.str());
    }
  }
  return keys;
}

std::string TomlString(const std::string& text) {
  std::ostringstream quoted;
  quoted << toml::toml_formatter(toml::value<std::string>(text), toml::format_flags::allow_unicode_strings);
  return quoted.str();
}

std::string TomlList(const std::vector<std::string>& texts) {
  std::vector<std::string> items;
  for (const std::string& text : texts) items.push_back(TomlString(text));
  return "[" + absl::StrJoin(items, ", ") + "]";
}

}  // namespace metasrv::ctl
