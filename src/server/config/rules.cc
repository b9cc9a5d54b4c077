#include "server/config/rules.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "common/utf8.h"
#include "server/config/units.h"

namespace metasrv::server {
namespace {

using Result = std::expected<void, std::string>;

constexpr std::size_t kHeaderBytesMax = 4096;
constexpr std::string_view kNotInLines("\r\n\0", 3);

// Applies the rule of one setting to its field, and brings the value into its normal form.
class ValueCheck {
 public:
  ValueCheck(Config& config, const Setting& setting) : config_(config), setting_(setting) {}

  Result operator()(std::string* text) const { return Text(*text); }
  Result operator()(std::optional<std::string>* text) const { return *text ? Text(**text) : Result{}; }
  Result operator()(std::vector<std::string>* list) const {
    for (std::string& text : *list) {
      if (auto checked = Text(text); !checked) return checked;
    }
    return {};
  }
  Result operator()(std::uint64_t* number) const { return Number(*number); }
  Result operator()(std::optional<std::uint64_t>* number) const { return *number ? Number(**number) : Result{}; }
  Result operator()(auto*) const { return {}; }

 private:
  [[nodiscard]] std::string Name() const { return NameOf(config_, setting_.key); }
  [[nodiscard]] std::string NameAndValue(const std::string& text, bool is_secret) const {
    return Name() + (is_secret ? "" : " is " + Shown(text));
  }
  void Warn(std::string text) const { config_.value_warnings.push_back(std::move(text)); }

  void RestoreDefault() const {
    Config defaults = DefaultConfig();
    const auto settings = SettingsOf(defaults);
    const Field source = std::ranges::find(settings, std::string_view(setting_.key), &Setting::key)->field;
    std::visit([&source](auto* field) { *field = *std::get<decltype(field)>(source); }, setting_.field);
  }

  Result Text(std::string& text) const {
    if (const auto* lenient = std::get_if<LenientRule>(&setting_.rule)) return LenientText(*lenient, text);
    const auto* secret = std::get_if<SecretRule>(&setting_.rule);
    const auto* quantity = std::get_if<QuantityRule>(&setting_.rule);
    const auto* open = quantity != nullptr ? &quantity->rule : std::get_if<TextRule>(&setting_.rule);
    if (secret == nullptr && open == nullptr) return {};
    auto normal = secret != nullptr ? secret->rule(text) : (*open)(text);
    if (!normal) return std::unexpected(NameAndValue(text, secret != nullptr) + ": " + normal.error());
    text = std::move(*normal);
    return {};
  }

  Result LenientText(const LenientRule& lenient, std::string& text) const {
    const auto normal = lenient.rule(text);
    if (normal) return text = *normal, Result{};
    const std::string given = NameAndValue(text, lenient.is_secret);
    if (auto repaired = lenient.rule(lenient.repair(text))) {
      text = std::move(*repaired);
      Warn(given + (lenient.is_secret ? " is used without its line end" : " and is taken as " + Shown(text)));
      return {};
    }
    if (lenient.otherwise == Unusable::kRefused) return std::unexpected(given + ": " + normal.error());
    if (lenient.otherwise == Unusable::kIgnored) RestoreDefault();
    Warn(given + (lenient.is_secret ? "" : " and") +
         (lenient.otherwise == Unusable::kIgnored ? " is ignored: " : " cannot be used: ") + normal.error());
    return {};
  }

  Result Number(std::uint64_t& number) const {
    if (const auto* ceiling = std::get_if<Ceiling>(&setting_.rule)) number = std::min(number, ceiling->max);
    if (const auto* bounds = std::get_if<Bounds>(&setting_.rule)) Clamp(*bounds, number);
    const auto* range = std::get_if<Range>(&setting_.rule);
    if (range == nullptr || (number >= range->min && number <= range->max)) return {};
    return std::unexpected(Name() + " is " + std::to_string(number) + ": " + Advice(*range));
  }

  void Clamp(const Bounds& bounds, std::uint64_t& number) const {
    const std::uint64_t nearest = std::clamp(number, bounds.min, bounds.max);
    if (nearest == number) return;
    const std::string meaning = number == 0 ? "the default" : std::to_string(nearest);
    Warn(Name() + " is " + std::to_string(number) + " and is taken as " + meaning + ": " + Advice(bounds));
    if (number == 0) return RestoreDefault();
    number = nearest;
  }

  static std::string Advice(const auto& range) {
    const std::string least = std::to_string(range.min);
    const std::string bounds =
        range.max == UINT64_MAX ? least + " or more " : "from " + least + " to " + std::to_string(range.max) + " ";
    return "write a number " + bounds + "(" + range.unit + ")";
  }

  Config& config_;
  const Setting& setting_;
};

// One item may hold several addresses: "a:1,b:2", or "[a:1,b:2]".
void SplitAddresses(Config& config, const char* key, std::vector<std::string>& list) {
  std::vector<std::string> addresses;
  for (const std::string& item : list) {
    std::vector<std::string> parts = SplitList(std::string(WithoutBrackets(item)));
    const bool is_list = item.contains(',') || WithoutBrackets(item) != item;
    if (is_list && std::ranges::any_of(parts, [](const auto& part) { return NormalTarget(part).has_value(); })) {
      config.value_warnings.push_back(NameOf(config, key) + " has the item " + Shown(item) +
                                      ", which is taken as a list: write each address as an item of its own");
    } else {
      parts = {item};
    }
    addresses.insert(addresses.end(), parts.begin(), parts.end());
  }
  list = std::move(addresses);
}

// An address that means "every address of this machine" leads others to their own.
void WarnOfWildcard(Config& config, const char* key, const std::string& host) {
  if (host != "0.0.0.0" && host != "[::]") return;
  config.warnings.push_back(NameOf(config, key) + " is " + host +
                            ", under which other machines reach only themselves: advertise this machine's own address");
}

// The system chooses a port, and nobody is told which.
void WarnOfPortZero(Config& config, const char* key, std::uint16_t port) {
  if (port != 0) return;
  config.warnings.push_back(NameOf(config, key) + " has port 0, at which nobody can reach this node: name a port");
}

}  // namespace

std::string Printable(const std::string& value) {
  const bool utf8 = IsUtf8(value);
  std::string text;
  for (const char c : value) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= ' ' && byte != 0x7F && (byte < 0x80 || utf8)) {
      text += c;
      continue;
    }
    std::array<char, 5> escaped{};
    std::snprintf(escaped.data(), escaped.size(), "\\x%02x", byte);
    text += escaped.data();
  }
  return text;
}

std::string Shown(const std::string& value) { return "`" + Printable(value) + "`"; }

JudgedText GrpcListenText(const std::string& text) {
  if (text.empty()) return std::unexpected("an address is missing; write <ip>:<port>, or remove the setting");
  return LineText(NormalListenAddress(text).value_or(text));
}

JudgedText HeaderText(const std::string& text) {
  if (!std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) {
    return std::unexpected(
        "it travels in a header, which holds ASCII letters, digits, punctuation and blanks only; is there a line end "
        "or "
        "an accented letter in it?");
  }
  if (text.size() > kHeaderBytesMax) {
    return std::unexpected("it travels in a header, and may have at most " + std::to_string(kHeaderBytesMax) +
                           " bytes");
  }
  return text;
}

JudgedText Utf8Text(const std::string& text) {
  if (!IsUtf8(text)) return std::unexpected("this is not UTF-8; is the terminal set to another encoding?");
  return text;
}

JudgedText LineText(const std::string& text) {
  if (text.find_first_of(kNotInLines) != std::string::npos) {
    return std::unexpected(
        "there is a line end or a zero byte in it; write it without, and save the file that it comes from with the "
        "line ends of Unix");
  }
  return text;
}

JudgedText DataDirectoryText(const std::string& text) {
  std::error_code error;
  if (!text.contains('\0') && std::filesystem::is_directory(text, error)) return text;
  return LineText(text);
}

JudgedText DurationText(const std::string& text) {
  if (const auto duration = ParseDuration(text); !duration) return std::unexpected(duration.error());
  return text;
}

JudgedText SizeText(const std::string& text) {
  if (const auto size = ParseSize(text); !size) return std::unexpected(size.error());
  return text;
}

std::string NameOf(const Config& config, std::string_view key) {
  Config scratch;
  const auto settings = SettingsOf(scratch);
  const auto setting = std::ranges::find(settings, key, &Setting::key);
  const std::string name(setting == settings.end() ? key : setting->Name());
  const auto source = config.sources.find(std::string(key));
  return "`" + name + "` (" + (source == config.sources.end() ? "default" : source->second) + ")";
}

std::expected<void, std::string> NormaliseValues(Config& config) {
  SplitAddresses(config, "raft_config.join", config.raft.join);
  SplitAddresses(config, "raft_config.leave_via", config.raft.leave_via);
  for (const Setting& setting : SettingsOf(config)) {
    if (!config.sources.contains(setting.key)) continue;
    if (auto checked = std::visit(ValueCheck(config, setting), setting.field); !checked) return checked;
  }
  WarnOfWildcard(config, "raft_config.raft_advertise_host", config.raft.raft_advertise_host);
  WarnOfWildcard(config, "grpc_api_advertise_host", config.grpc_api_advertise_host.value_or(""));
  WarnOfPortZero(config, "raft_config.raft_api_port", config.raft.raft_api_port);
  if (const auto listen = SplitHostPort(config.grpc_api_address)) {
    WarnOfPortZero(config, "grpc_api_address", listen->port);
  }
  if (config.raft.leave_id && config.raft.leave_via.empty()) {
    config.warnings.push_back(NameOf(config, "raft_config.leave_id") +
                              " has no effect without `leave_via`: name members that are to remove the node");
  }
  return {};
}

}  // namespace metasrv::server
