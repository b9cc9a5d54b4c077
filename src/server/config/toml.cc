#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <concepts>
#include <limits>
#include <set>
#include <sstream>

#include "common/result.h"
#include "common/utf8.h"
#include "io/text_encoding.h"
#include "server/config/settings.h"
#include "server/config/unknown_keys.h"

namespace metasrv::server {
namespace {

using Result = std::expected<void, std::string>;

std::string TypeError(std::string_view key, const char* expected, const toml::node& node) {
  std::ostringstream text;
  text << "invalid type for key `" << key << "`: expected " << expected << ", found " << node.type() << " at line "
       << node.source().begin.line;
  return text.str();
}

// The type of the field decides what `node` may be.
template <class T>
Result Store(T& field, const toml::node& node, const std::string& key) {
  if constexpr (std::same_as<T, std::string> || std::same_as<T, bool>) {
    if (!node.is<T>()) return std::unexpected(TypeError(key, std::same_as<T, bool> ? "a boolean" : "a string", node));
    field = node.as<T>()->get();
  } else {
    if (!node.is_integer()) return std::unexpected(TypeError(key, "an integer", node));
    constexpr std::int64_t kMax = std::min<std::uint64_t>(std::numeric_limits<T>::max(), INT64_MAX);
    const std::int64_t number = node.as_integer()->get();
    if (number < 0 || number > kMax) {
      return std::unexpected("invalid value for key `" + key + "`: " + std::to_string(number) +
                             " is out of range; write a number from 0 to " + std::to_string(kMax));
    }
    field = static_cast<T>(number);
  }
  return {};
}

template <class T>
Result Store(std::optional<T>& field, const toml::node& node, const std::string& key) {
  return Store(field.emplace(), node, key);
}

Result Store(std::vector<std::string>& field, const toml::node& node, const std::string& key) {
  if (!node.is_array()) return std::unexpected(TypeError(key, "an array of strings", node));
  field.clear();
  for (const toml::node& item : *node.as_array()) {
    if (!item.is_string()) return std::unexpected(TypeError(key, "an array of strings", item));
    field.push_back(item.as_string()->get());
  }
  return {};
}

Result ApplyValue(const Setting& setting, const toml::node& node) {
  if (node.is_integer() && (setting.kind == kDurationText || setting.kind == kSizeText)) {
    return setting.Assign(std::to_string(node.as_integer()->get()));
  }
  return std::visit([&](auto* field) { return Store(*field, node, setting.key); }, setting.field);
}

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

// Notes the unknown keys in and below `node` that were meant to guard the data, and returns whether there are any. An
// empty text asks for nothing.
bool CollectIneffective(const std::string& path, const toml::node& node, bool is_in_unknown_table, Config& config) {
  bool has_some = false;
  if (const auto* table = node.as_table()) {
    for (const auto& [key, below] : *table)
      has_some |= CollectIneffective(path + "." + std::string(key.str()), below, true, config);
  } else if (node.is_array_of_tables()) {
    for (const toml::node& below : *node.as_array()) has_some |= CollectIneffective(path, below, true, config);
  }
  if (has_some || node.value<std::string>() == "") return has_some;
  const auto correction = CorrectionOfGuard(path, is_in_unknown_table);
  if (correction) config.ineffective_keys.emplace(path, *correction);
  return correction.has_value();
}

void CollectUnknown(const toml::table& table, const std::string& prefix, const std::set<std::string>& known,
                    Config& config) {
  for (const auto& [key, node] : table) {
    const std::string path = prefix + std::string(key.str());
    // Only a quoted key holds a dot; it is none of ours, whatever it looks like.
    const bool quoted = key.str().find('.') != std::string_view::npos;
    if (!quoted && std::ranges::find(kTables, path) != kTables.end()) {
      CollectUnknown(*node.as_table(), path + ".", known, config);
    } else if ((quoted || !known.contains(path)) && !CollectIneffective(path, node, false, config)) {
      config.warnings.push_back("configuration key `" + path + "` is not used and was ignored" + HintFor(key.str()));
    }
  }
}

Result ApplyCredential(const toml::table& table, Config& config) {
  const std::string prefix = std::string(kCredentials) + ".";
  std::set<std::string> known;
  for (const Setting& setting : SettingsOf(config.grpc_auth.credentials.emplace_back())) {
    known.insert(setting.key);
    const toml::node* const node = table.get(setting.key.substr(prefix.size()));
    RETURN_IF_ERROR(node == nullptr ? Result() : ApplyValue(setting, *node));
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
    RETURN_IF_ERROR(ApplyCredential(*item.as_table(), config));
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

Result ApplyTable(const toml::table& root, Config& config) {
  RETURN_IF_ERROR(CheckTables(root));
  std::set<std::string> known{"config_file", "log.storage.params", kCredentials};
  for (const Setting& setting : SettingsOf(config)) {
    if (setting.is_argument()) continue;
    known.insert(setting.key);
    const auto node = root.at_path(setting.key);
    if (!node) continue;
    RETURN_IF_ERROR(ApplyValue(setting, *node.node()));
    config.sources[setting.key] = {ValueSource::Kind::kFile, config.config_file};
  }
  CollectUnknown(root, "", known, config);
  return ApplyCredentials(root, config);
}

}  // namespace

std::expected<void, std::string> ApplyToml(std::string_view text, Config& config) {
  ASSIGN_OR_RETURN(const auto decoded, io::DecodeText(text));
  RETURN_IF_ERROR(CheckSize(decoded));
  try {
    return ApplyTable(toml::parse(decoded), config);
  } catch (const toml::parse_error& error) {
    std::ostringstream message;
    message << "TOML parse error at line " << error.source().begin.line << ", column " << error.source().begin.column
            << ": " << error.description();
    if (!IsUtf8(decoded)) message << "; the file is in another encoding than UTF-8: save it as UTF-8";
    return std::unexpected(message.str());
  }
}

}  // namespace metasrv::server
