#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <concepts>
#include <limits>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "common/result.h"
#include "common/utf8.h"
#include "config/settings.h"
#include "config/unknown_settings.h"
#include "io/text_encoding.h"

namespace metasrv::config {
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

constexpr std::array<std::string_view, 10> kTables{"log",   "log.file",    "log.stderr", "log.storage", "raft_config",
                                                   "watch", "grpc_limits", "grpc_auth",  "admin_auth",  "backup"};
constexpr const char* kCredentials = "grpc_auth.credentials";
constexpr const char* kAdminTokens = "admin_auth.tokens";
constexpr const char* kStorageParams = "log.storage.params";

// Sub-tables are demanded to be tables even when no key of them is read.
Result CheckTables(const toml::table& root) {
  for (const std::string_view path : kTables) {
    const auto node = root.at_path(path);
    if (node && !node.is_table()) return std::unexpected(TypeError(path, "a table", *node.node()));
  }
  return {};
}

// The keys inside an unknown table are noted instead of the table, because they tell where they belong.
void NoteUnknown(const std::string& path, const toml::node& node, Config& config) {
  if (const auto* table = node.as_table(); table != nullptr && !table->empty()) {
    for (const auto& [key, below] : *table) NoteUnknown(path + "." + std::string(key.str()), below, config);
  } else if (node.is_array_of_tables()) {
    for (const toml::node& below : *node.as_array()) NoteUnknown(path, below, config);
  } else {
    config.unknown_keys.insert(path);
  }
}

void CollectUnknown(const toml::table& table, const std::string& prefix, const std::set<std::string>& known,
                    Config& config) {
  for (const auto& [key, node] : table) {
    const std::string path = prefix + std::string(key.str());
    if (key.str().contains('.')) {
      // Only a quoted key holds a dot; it is none of ours, whatever it looks like.
      config.unknown_keys.insert(prefix + '"' + std::string(key.str()) + '"');
    } else if (std::ranges::contains(kTables, path)) {
      CollectUnknown(*node.as_table(), path + ".", known, config);
    } else if (IsFormerKey(path)) {
      config.warnings.push_back("configuration key `" + path + "` is not used and was ignored");
    } else if (!known.contains(path)) {
      NoteUnknown(path, node, config);
    }
  }
}

Result ApplyItem(const toml::table& table, const std::string& prefix, const std::vector<Setting>& settings,
                 Config& config) {
  std::set<std::string> known;
  for (const Setting& setting : settings) {
    known.insert(setting.key);
    const toml::node* const node = table.get(setting.key.substr(prefix.size()));
    RETURN_IF_ERROR(node == nullptr ? Result() : ApplyValue(setting, *node));
  }
  CollectUnknown(table, prefix, known, config);
  return {};
}

// Reads the array of tables at `path` into `items`.
template <class Item>
Result ApplyItems(const toml::table& root, const std::string& path, std::vector<Item>& items, Config& config) {
  const toml::node* const list = root.at_path(path).node();
  if (list == nullptr) return {};
  const std::string expected = "an array of tables, [[" + path + "]]";
  if (!list->is_array()) return std::unexpected(TypeError(path, expected.c_str(), *list));
  for (const toml::node& item : *list->as_array()) {
    if (!item.is_table()) return std::unexpected(TypeError(path, expected.c_str(), item));
    RETURN_IF_ERROR(ApplyItem(*item.as_table(), path + ".", SettingsOf(items.emplace_back()), config));
  }
  return {};
}

std::string Masked(const std::string& secret) {
  constexpr std::size_t kShown = 2;
  if (secret.size() <= 2 * kShown) return "***";
  return secret.substr(0, kShown) + "***" + secret.substr(secret.size() - kShown);
}

// Each kind of storage has credentials of its own, so every value counts as one unless its key names a place. A URL
// may carry a login or a signature.
nlohmann::json MaskedParams(std::string_view key, const toml::node& node) {
  constexpr auto kPlaces = std::to_array<std::string_view>(
      {"bucket", "container", "data_path", "endpoint_url", "name_node", "region", "root", "type"});
  if (const auto* table = node.as_table()) {
    nlohmann::json object = nlohmann::json::object();
    for (const auto& [name, below] : *table) object[std::string(name.str())] = MaskedParams(name.str(), below);
    return object;
  }
  if (const auto* flag = node.as_boolean()) return flag->get();
  const std::string text = node.value_or(std::string());
  const bool is_place = std::ranges::contains(kPlaces, key) && text.find_first_of("@?") == std::string::npos;
  return is_place ? text : Masked(text);
}

// The library quotes a number that it cannot read, and that may be a secret whose quotes were forgotten.
std::string WithoutNumbers(std::string description) {
  for (std::size_t at = description.find('\''); at != std::string::npos;) {
    const std::size_t end = description.find('\'', at + 1);
    if (end == std::string::npos) break;
    const bool is_number = end > at + 2 && description[at + 1] >= '0' && description[at + 1] <= '9';
    if (is_number) return description.replace(at + 1, end - at - 1, "***");
    at = description.find('\'', end + 1);
  }
  return description;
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
  std::set<std::string> known{"config_file", kStorageParams, kCredentials, kAdminTokens};
  for (const Setting& setting : SettingsOf(config)) {
    if (setting.is_argument()) continue;
    known.insert(setting.key);
    const auto node = root.at_path(setting.key);
    if (!node) continue;
    RETURN_IF_ERROR(ApplyValue(setting, *node.node()));
    config.sources[setting.key] = {ValueSource::Kind::kFile, config.config_file};
  }
  CollectUnknown(root, "", known, config);
  if (const auto params = root.at_path(kStorageParams)) {
    config.log_storage.masked_params =
        MaskedParams("", *params.node()).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }
  config.grpc_auth.is_present = root.contains("grpc_auth");
  config.admin_auth.is_present = root.contains("admin_auth");
  RETURN_IF_ERROR(ApplyItems(root, kCredentials, config.grpc_auth.credentials, config));
  return ApplyItems(root, kAdminTokens, config.admin_auth.tokens, config);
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
            << ": " << WithoutNumbers(std::string(error.description()));
    if (!IsUtf8(decoded)) message << "; the file is in another encoding than UTF-8: save it as UTF-8";
    return std::unexpected(message.str());
  }
}

}  // namespace metasrv::config
