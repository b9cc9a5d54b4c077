#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "server/config/config.h"
#include "server/config/rules.h"

namespace metasrv::server {

using Field = std::variant<std::string*, bool*, std::uint64_t*, std::uint16_t*, std::vector<std::string>*,
                           std::optional<std::string>*, std::optional<std::uint64_t>*, std::optional<bool>*>;

struct ValueKind {
  std::string_view unit = {};
  bool is_secret = false;  // no output and no message has the value
  friend bool operator==(const ValueKind&, const ValueKind&) = default;
};
// Texts that name their own unit (units.h). The file may have an integer instead.
inline constexpr ValueKind kDurationText{"duration"};
inline constexpr ValueKind kSizeText{"size"};

enum class FlagShape : std::uint8_t {
  kNone,
  kValue,          // --x v, --x=v; lists also repeat and take several values
  kSwitch,         // bare
  kOptionalValue,  // bare = true, or --x=bool
};

// What can set a setting besides the file.
struct Sources {
  FlagShape flag = FlagShape::kNone;
  const char* variable = nullptr;
};

// Where and when `show-config` prints a setting.
struct Display {
  enum class When : std::uint8_t {
    kAlways,
    kIfSet,       // for keys that upstream lacks, so that the released output stays as it is
    kIndirectly,  // the value at `path` follows from it
  };
  When when;
  const char* path = nullptr;  // dotted; null: the key, and `raft_config` lies in `service`
};

// The one declaration of a setting.
struct Setting {
  std::string key;  // dotted path in the file; ".x" is the argument --x of a command, and in no file
  Field field;
  // As a flag would spell it; empty: none, 0 or false. An optional field stays unset, and its user applies the default.
  std::string default_text;
  ValueKind kind;
  Sources sources;
  Display display;
  const char* help;
  std::variant<std::monostate, TextRule, Bounds> rule = {};

  [[nodiscard]] bool is_argument() const { return key.starts_with('.'); }
  // For "raft_config.raft_dir": "--raft-dir" and "service.raft_config.raft_dir".
  [[nodiscard]] std::string FlagName() const;
  [[nodiscard]] std::string JsonPath() const;

  // Parses `text` into the field; a list gets one more item. Errors: the cause and the remedy.
  [[nodiscard]] std::expected<void, std::string> Assign(const std::string& text) const;
  // Restores the default.
  void Reset() const;
};

// The rows in the order of `show-config`. They point into the argument.
[[nodiscard]] std::vector<Setting> SettingsOf(Config& config);
// Those of one [[grpc_auth.credentials]]. Their JSON paths are relative to its item.
[[nodiscard]] std::vector<Setting> SettingsOf(Credential& credential);

// Returns the paths of the certificates, keys and secret files that the settings name.
[[nodiscard]] std::vector<std::string> NamedFiles(Config config);

}  // namespace metasrv::server
