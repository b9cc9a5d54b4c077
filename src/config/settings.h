#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/config.h"
#include "config/rules.h"

namespace metasrv::config {

// A pointer to the member of Config that holds a setting's value.
using Field = std::variant<std::string*, bool*, std::uint64_t*, std::uint16_t*, std::vector<std::string>*,
                           std::optional<std::string>*, std::optional<std::uint64_t>*, std::optional<bool>*>;

struct ValueKind {
  std::string_view unit = {};
  bool is_secret = false;  // the value never appears in output or messages
  friend bool operator==(const ValueKind&, const ValueKind&) = default;
};
// These kinds are texts that include their unit (units.h). The configuration file may have an integer instead.
inline constexpr ValueKind kDurationText{"duration"};
inline constexpr ValueKind kSizeText{"size"};
// The flag and the default of such a list separate its items by commas, as every list's variable does.
inline constexpr ValueKind kCommaList{"list"};

// The syntax of a setting's command-line flag.
enum class FlagShape : std::uint8_t {
  kNone,
  kValue,          // --x v or --x=v; the flag of a list may repeat and take several values
  kSwitch,         // --x, without a value
  kOptionalValue,  // --x, which means true, or --x=bool
};

// The flag and the environment variable that can set a setting, in addition to the configuration file.
struct Sources {
  FlagShape flag = FlagShape::kNone;
  const char* variable = nullptr;
};

// Where and when `show-config` prints a setting.
struct Display {
  enum class When : std::uint8_t {
    kAlways,
    kIfSet,       // for keys that upstream lacks, so that the released output stays as it is
    kIndirectly,  // not printed itself; the value at `path` is derived from it
  };
  When when;
  // The dotted path in the output. If it is null, the path is the key, with `raft_config` nested in `service`.
  const char* path = nullptr;
};

// One row of the table in settings.cc. The parsers of the file, the flags and the environment, and `show-config`, all
// work from these rows.
struct Setting {
  std::string key;  // dotted path in the file; ".x" is the command argument --x, which no file can set
  Field field;
  // The default, spelled as the value of a flag. Empty stands for no value, 0 or false. An optional field stays unset,
  // and the code that reads it applies the default.
  std::string default_text;
  ValueKind kind;
  Sources sources;
  Display display;
  const char* help;
  std::variant<std::monostate, TextRule, Bounds> rule = {};

  [[nodiscard]] bool is_argument() const { return key.starts_with('.'); }
  // Returns whether the field differs from an empty one.
  [[nodiscard]] bool has_value() const;
  // For the key "raft_config.raft_dir", these return "--raft-dir" and "service.raft_config.raft_dir".
  [[nodiscard]] std::string FlagName() const;
  [[nodiscard]] std::string JsonPath() const;

  // Parses `text` into the field; a list gets one more item. Errors: the cause and the remedy.
  [[nodiscard]] std::expected<void, std::string> Assign(const std::string& text) const;
  // Restores the default.
  void Reset() const;
};

// Returns all settings in the order of `show-config`. Their fields point into `config`.
[[nodiscard]] std::vector<Setting> SettingsOf(Config& config);
// Returns the settings of one [[grpc_auth.credentials]] table. Their JSON paths are relative to that table.
[[nodiscard]] std::vector<Setting> SettingsOf(Credential& credential);
// Returns the settings of one [[admin_auth.tokens]] table, in the same way.
[[nodiscard]] std::vector<Setting> SettingsOf(AdminTokenConfig& token);

// The help of a setting that only upstream uses.
inline constexpr const char* kNoEffect = "Accepted, no effect";

// Returns the paths of the certificates, keys and secret files that the settings name.
[[nodiscard]] std::vector<std::string> NamedFiles(Config config);

}  // namespace metasrv::config
