#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <sstream>

#include "common/text_encoding.h"
#include "common/utf8.h"
#include "server/config/config.h"
#include "server/config/validate_access.h"

namespace metasrv::server {
namespace {

using Result = std::expected<void, std::string>;

std::string TypeError(std::string_view key, const char* expected, const toml::node& node) {
  std::ostringstream text;
  text << "invalid type for key `" << key << "`: expected " << expected << ", found " << node.type() << " at line "
       << node.source().begin.line;
  return text.str();
}

// Stores one TOML value in the field of `key`, whose type decides what is accepted.
struct NodeAssigner {
  const char* key;
  const toml::node& node;

  Result Text(auto* field) const {
    const auto* value = node.as_string();
    if (value == nullptr) return std::unexpected(TypeError(key, "a string", node));
    *field = value->get();
    return {};
  }
  template <class Number>
  Result Integer(auto* field) const {
    const auto* value = node.as_integer();
    if (value == nullptr) return std::unexpected(TypeError(key, "an integer", node));
    constexpr std::uint64_t kMax = std::min<std::uint64_t>(std::numeric_limits<Number>::max(), INT64_MAX);
    if (value->get() < 0 || static_cast<std::uint64_t>(value->get()) > kMax) {
      return std::unexpected("invalid value for key `" + std::string(key) + "`: " + std::to_string(value->get()) +
                             " is out of range; write a number from 0 to " + std::to_string(kMax));
    }
    *field = static_cast<Number>(value->get());
    return {};
  }
  Result Boolean(auto* field) const {
    const auto* value = node.as_boolean();
    if (value == nullptr) return std::unexpected(TypeError(key, "a boolean", node));
    *field = value->get();
    return {};
  }

  Result operator()(std::string* field) const { return Text(field); }
  Result operator()(std::optional<std::string>* field) const { return Text(field); }
  Result operator()(std::uint64_t* field) const { return Integer<std::uint64_t>(field); }
  Result operator()(std::uint16_t* field) const { return Integer<std::uint16_t>(field); }
  Result operator()(std::optional<std::uint64_t>* field) const { return Integer<std::uint64_t>(field); }
  Result operator()(bool* field) const { return Boolean(field); }
  Result operator()(std::optional<bool>* field) const { return Boolean(field); }
  Result operator()(std::vector<std::string>* field) const {
    const auto* list = node.as_array();
    if (list == nullptr) return std::unexpected(TypeError(key, "an array of strings", node));
    std::vector<std::string> values;
    for (const toml::node& item : *list) {
      const auto* value = item.as_string();
      if (value == nullptr) return std::unexpected(TypeError(key, "an array of strings", item));
      values.push_back(value->get());
    }
    *field = std::move(values);
    return {};
  }
};

constexpr std::array<std::string_view, 9> kTables{"log",   "log.file",    "log.stderr", "log.storage", "raft_config",
                                                  "watch", "grpc_limits", "grpc_auth",  "backup"};
constexpr const char* kCredentials = "grpc_auth.credentials";

// Sub-tables are demanded to be tables even when no key of them is read.
Result CheckTables(const toml::table& root) {
  for (const std::string_view path : kTables) {
    const auto node = root.at_path(path);
    if (node && !node.is_table()) return std::unexpected(TypeError(path, "a table", *node.node()));
  }
  return {};
}

// Notes the keys in and below `node` that look like security. False when there is none.
bool CollectSecurityKeys(const std::string& path, const toml::node& node, Config& config) {
  bool has_some = false;
  if (const auto* table = node.as_table()) {
    for (const auto& [key, below] : *table)
      has_some |= CollectSecurityKeys(path + "." + std::string(key.str()), below, config);
  } else if (node.is_array_of_tables()) {
    for (const toml::node& below : *node.as_array()) has_some |= CollectSecurityKeys(path, below, config);
  }
  if (has_some) return true;
  const auto remedy = RemedyOfSecurityKey(path);
  if (remedy) config.ignored_security_keys.emplace(path, *remedy);
  return remedy.has_value();
}

void CollectUnknown(const toml::table& table, const std::string& prefix, const std::set<std::string>& known,
                    Config& config) {
  for (const auto& [key, node] : table) {
    const std::string path = prefix + std::string(key.str());
    // Only a quoted key holds a dot; it is none of ours, whatever it looks like.
    const bool quoted = key.str().find('.') != std::string_view::npos;
    if (!quoted && std::ranges::find(kTables, path) != kTables.end()) {
      CollectUnknown(*node.as_table(), path + ".", known, config);
    } else if ((quoted || !known.contains(path)) && !CollectSecurityKeys(path, node, config)) {
      config.warnings.push_back("configuration key `" + path + "` is not used and was ignored");
    }
  }
}

Result ApplyCredential(const toml::table& table, Config& config) {
  Credential& credential = config.grpc_auth.credentials.emplace_back();
  const std::string prefix = std::string(kCredentials) + ".";
  std::set<std::string> known;
  for (const auto& [name, field] : {std::pair<const char*, Field>{"username", &credential.username},
                                    {"password", &credential.password},
                                    {"password_file", &credential.password_file},
                                    {"read_only", &credential.read_only}}) {
    const std::string& key = *known.insert(prefix + name).first;
    const toml::node* const node = table.get(name);
    if (auto done = node == nullptr ? Result() : std::visit(NodeAssigner{key.c_str(), *node}, field); !done)
      return done;
  }
  CollectUnknown(table, prefix, known, config);
  return {};
}

Result ApplyCredentials(const toml::table& root, Config& config) {
  config.grpc_auth.is_present = root.contains("grpc_auth");
  const toml::node* const list = root.at_path(kCredentials).node();
  if (list == nullptr) return {};
  const char* const expected = "an array of tables, [[grpc_auth.credentials]]";
  if (!list->is_array()) return std::unexpected(TypeError(kCredentials, expected, *list));
  for (const toml::node& item : *list->as_array()) {
    if (!item.is_table()) return std::unexpected(TypeError(kCredentials, expected, item));
    if (auto done = ApplyCredential(*item.as_table(), config); !done) return done;
  }
  return {};
}

// The end of the string that begins at `at`, or of its line or the text if it has none.
std::size_t EndOfString(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const bool is_multiline = text.substr(at).starts_with(std::string(3, quote));
  const std::string delimiter(is_multiline ? 3 : 1, quote);
  for (at += delimiter.size(); at < text.size() && !text.substr(at).starts_with(delimiter); ++at) {
    if (text[at] == '\n' && !is_multiline) return at;
    if (text[at] == '\\' && quote == '"') ++at;
  }
  // A multiline string may end with further quotes.
  return std::min(is_multiline ? text.find_first_not_of(quote, at) : at + 1, text.size());
}

// The library recurses once for each part of a dotted key, without a limit, and builds a table for each. It limits the
// nesting of arrays and inline tables itself.
Result CheckSize(std::string_view text) {
  constexpr std::size_t kKeyPartsMax = 16;
  constexpr std::size_t kItemsMax = 100'000;
  std::size_t parts = 1;
  std::size_t items = 0;
  for (std::size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (c == '\n' || c == '=' || c == ',') parts = 1;
    if (c == '.' || c == '=' || c == ',' || c == '[') ++items;
    if (c == '.' && ++parts > kKeyPartsMax) {
      return std::unexpected(
          "TOML parse error at line " + std::to_string(1 + std::ranges::count(text.substr(0, at), '\n')) +
          ": a key has more than " + std::to_string(kKeyPartsMax) + " dotted parts, which is the limit; remove it");
    }
    if (items > kItemsMax) {
      return std::unexpected("the file has more than " + std::to_string(kItemsMax) +
                             " keys and values, which is the limit; name the node's configuration file");
    }
    if (c == '"' || c == '\'') {
      at = EndOfString(text, at);
    } else {
      at = c == '#' ? text.find('\n', at) : at + 1;
    }
  }
  return {};
}

Result ApplyValue(const Setting& setting, const toml::node& node) {
  if (node.is_integer() && std::holds_alternative<QuantityRule>(setting.rule)) {
    return AssignText(setting.field, std::to_string(node.as_integer()->get()));
  }
  return std::visit(NodeAssigner{setting.key, node}, setting.field);
}

Result ApplyTable(const toml::table& root, Config& config) {
  if (auto done = CheckTables(root); !done) return done;
  std::set<std::string> known{"config_file", "log.storage.params", kCredentials};
  for (const Setting& setting : SettingsOf(config)) {
    if (setting.key[0] == '.') continue;
    known.insert(setting.key);
    const auto node = root.at_path(setting.key);
    if (!node) continue;
    if (auto done = ApplyValue(setting, *node.node()); !done) return done;
    if (setting.key == std::string_view("raft_config.id")) config.id_was_given = true;
    config.sources[setting.key] = "file " + config.config_file;
  }
  CollectUnknown(root, "", known, config);
  return ApplyCredentials(root, config);
}

}  // namespace

std::expected<void, std::string> ApplyToml(std::string_view text, Config& config) {
  const auto decoded = DecodeText(text);
  if (!decoded) return std::unexpected(decoded.error());
  if (auto fits = CheckSize(*decoded); !fits) return fits;
  try {
    return ApplyTable(toml::parse(*decoded), config);
  } catch (const toml::parse_error& error) {
    std::ostringstream message;
    message << "TOML parse error at line " << error.source().begin.line << ", column " << error.source().begin.column
            << ": " << error.description();
    if (!IsUtf8(*decoded)) message << "; the file is in another encoding than UTF-8: save it as UTF-8";
    return std::unexpected(message.str());
  }
}

}  // namespace metasrv::server
