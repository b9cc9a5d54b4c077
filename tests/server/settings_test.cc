// Tests what is derived from the table of settings: the output of `show-config` and the tables of config-and-cli.md §2.
#include "config/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "common/join.h"
#include "config/access.h"

namespace metasrv::config {
namespace {

constexpr std::string_view kCredentialPrefix = "grpc_auth.credentials.";
constexpr std::string_view kTokenPrefix = "admin_auth.tokens.";

std::string ContentOf(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// All settings, including those of a credential and of an admin token, except the arguments of one-shot commands.
struct AllRows {
  AllRows() {
    std::erase_if(rows, [](const Setting& row) { return row.is_argument(); });
    std::ranges::copy(SettingsOf(credential), std::back_inserter(rows));
    std::ranges::copy(SettingsOf(token), std::back_inserter(rows));
  }
  Config config;
  Credential credential;
  AdminTokenConfig token;
  std::vector<Setting> rows = SettingsOf(config);
};

template <class... Types>
bool HasType(const Setting& row) {
  return ((std::holds_alternative<Types*>(row.field) || ...));
}
bool IsBoolean(const Setting& row) { return HasType<bool, std::optional<bool>>(row); }
bool IsList(const Setting& row) { return HasType<std::vector<std::string>>(row); }
bool IsText(const Setting& row) { return HasType<std::string, std::optional<std::string>>(row); }

// Returns a valid TOML value for `row` that differs from its default.
std::string OtherValue(const Setting& row, const std::string& secret_file) {
  if (IsBoolean(row)) return row.default_text == "true" ? "false" : "true";
  if (row.kind == kDurationText) return "'13h'";
  if (row.kind == kSizeText) return "'13MiB'";
  if (row.kind.is_secret) return IsList(row) ? "['hush']" : "'hush'";
  if (IsList(row)) return "['10.1.1.1:5']";
  if (row.key.ends_with("_file")) return "'" + secret_file + "'";
  if (row.key.ends_with("_address")) return "'10.1.1.1:5'";
  if (row.key == "backup.if_empty") return "'refuse'";
  if (IsText(row)) return row.key == "backup.url" ? "'/other'" : "'other'";
  const auto* bounds = std::get_if<Bounds>(&row.rule);
  return std::to_string(13 + (bounds == nullptr ? 0 : bounds->min));
}

// Returns the output of `show-config` for a file that has `keys`, an archive, a login and an admin token.
std::string ShownWith(std::map<std::string, std::string> keys) {
  keys.emplace("backup.url", "'/archive'");
  keys.emplace(std::string(kCredentialPrefix) + "username", "'query'");
  std::string top;
  std::string credential = "[[grpc_auth.credentials]]\n";
  std::string token = "[[admin_auth.tokens]]\n";
  for (const auto& [key, value] : keys) {
    if (key.starts_with(kTokenPrefix)) {
      token += key.substr(kTokenPrefix.size()) + "=" + value + "\n";
      continue;
    }
    const bool is_credential = key.starts_with(kCredentialPrefix);
    (is_credential ? credential : top) += key.substr(is_credential ? kCredentialPrefix.size() : 0) + "=" + value + "\n";
  }
  const std::string path = testing::TempDir() + "/every-setting.toml";
  std::ofstream(path) << top << credential << token;
  const auto config = LoadConfig({.flags = {}, .config_file = path, .help = {}}, {});
  EXPECT_TRUE(config) << config.error();
  return ShowConfig(config.value_or(Config()));
}

TEST(Settings, EachChangesTheOutputOfShowConfigAtItsPathAndNoSecretAppears) {
  const std::string secret_file = testing::TempDir() + "/every-setting.secret";
  std::ofstream(secret_file) << "hush\n";
  const auto before = nlohmann::json::parse(ShownWith({})).flatten();
  const AllRows all;
  for (const Setting& row : all.rows) {
    const std::string text = ShownWith({{row.key, OtherValue(row, secret_file)}});
    const auto after = nlohmann::json::parse(text).flatten();
    std::string pointer = row.key.starts_with(kCredentialPrefix) ? "/service/grpc/auth/credentials/0/" : "/";
    if (row.key.starts_with(kTokenPrefix)) pointer = "/admin/auth/tokens/0/";
    pointer += row.JsonPath() + (IsList(row) ? "/0" : "");
    std::ranges::replace(pointer, '.', '/');
    ASSERT_TRUE(after.contains(pointer)) << row.key;
    // A token is masked even while it is empty.
    if (row.key != "admin_auth.tokens.token") {
      EXPECT_NE(after[pointer], before.value(pointer, nlohmann::json())) << row.key;
    }
    EXPECT_FALSE(text.contains("hush")) << row.key;
  }
}

TEST(Settings, ShareNoKeyFlagOrVariable) {
  Config config;
  std::set<std::string> names;
  for (const Setting& row : SettingsOf(config)) {
    EXPECT_TRUE(names.insert(row.key).second) << row.key;
    EXPECT_TRUE(row.sources.flag == FlagShape::kNone || names.insert(row.FlagName()).second) << row.key;
    EXPECT_TRUE(row.sources.variable == nullptr || names.insert(row.sources.variable).second) << row.key;
  }
}

// The comparison is textual, so it also checks that the keys keep their released order.
TEST(Settings, AreShownAsReleased) {
  const std::string directory = METASRV_SOURCE_DIR "/tests/data/show-config/";
  for (const std::string name : {"defaults", "security-and-backup"}) {
    Config config;
    ASSERT_TRUE(ApplyToml(ContentOf(directory + name + ".toml"), config));
    EXPECT_EQ(ShowConfig(config) + "\n", ContentOf(directory + name + ".json"));
  }
}

std::string DefaultCell(const Setting& row) {
  const std::string unit = row.kind.unit.empty() ? "" : " " + std::string(row.kind.unit);
  if (!row.default_text.empty()) return "`" + row.default_text + "`" + unit;
  if (IsBoolean(row)) return "`false`";
  if (HasType<std::uint64_t>(row)) return "`0`" + unit;
  return unit.empty() ? "" : "in" + unit;
}

std::string SourcesCell(const Setting& row) {
  if (row.sources.flag == FlagShape::kNone) return "";
  return row.sources.variable == nullptr ? "flag" : "flag, `" + std::string(row.sources.variable) + "`";
}

// Returns a Markdown table of the settings in the TOML table `table`, sorted by name, and a list of those that have no
// effect. An empty `table` selects the top-level settings.
std::string ReferenceTable(const std::string& table) {
  const AllRows all;
  std::set<std::string> lines;
  std::set<std::string> ignored;
  for (const Setting& row : all.rows) {
    if (table.empty() ? row.key.contains('.') : !row.key.starts_with(table + ".")) continue;
    const std::string key = "`" + row.key.substr(table.empty() ? 0 : table.size() + 1) + "`";
    if (std::string_view(row.help) == "Accepted, no effect") {
      ignored.insert(key);
    } else {
      lines.insert("| " + key + " | " + DefaultCell(row) + " | " + row.help + " | " + SourcesCell(row) + " |\n");
    }
  }
  std::string text = "| key | default | meaning | other sources |\n|---|---|---|---|\n";
  for (const std::string& line : lines) text += line;
  return ignored.empty() ? text : text + "\nAccepted without effect: " + JoinTexts(ignored, ", ") + ".\n";
}

TEST(Settings, AreDocumented) {
  const std::string path = METASRV_SOURCE_DIR "/docs/reference/config-and-cli.md";
  const std::string documented = ContentOf(path);
  std::string generated = documented;
  std::set<std::string> tables;
  for (const AllRows all; const Setting& row : all.rows) {
    tables.insert(row.key.contains('.') ? row.key.substr(0, row.key.find('.')) : "");
  }
  for (const std::string& table : tables) {
    const std::string marker = "<!-- generated: [" + table + "] -->\n";
    ASSERT_TRUE(generated.contains(marker)) << path << " lacks " << marker;
    const std::size_t begin = generated.find(marker) + marker.size();
    generated.replace(begin, generated.find("<!-- end -->", begin) - begin, "\n" + ReferenceTable(table) + "\n");
  }
  if (std::getenv("METASRV_REWRITE") != nullptr) std::ofstream(path) << generated;
  EXPECT_EQ(ContentOf(path), generated) << "to rewrite the tables, run this test with METASRV_REWRITE=1";
}

}  // namespace
}  // namespace metasrv::config
