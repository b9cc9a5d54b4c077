// Handles the value of a Setting: parses it, restores its default, and applies its rule.
#include <algorithm>
#include <charconv>
#include <concepts>
#include <iterator>
#include <limits>
#include <utility>

#include "common/check.h"
#include "common/result.h"
#include "config/settings.h"

namespace metasrv::config {
namespace {

using Result = std::expected<void, std::string>;

constexpr std::string_view kRaftTable = "raft_config.";

Result ParseInto(std::string& field, const std::string& text) {
  field = text;
  return {};
}

Result ParseInto(std::vector<std::string>& field, const std::string& text) {
  field.push_back(text);
  return {};
}

Result ParseInto(bool& field, const std::string& text) {
  if (text != "true" && text != "false") return std::unexpected("expected `true` or `false`, got " + Shown(text));
  field = text == "true";
  return {};
}

template <std::integral Number>
Result ParseInto(Number& field, const std::string& text) {
  if (text.empty()) return std::unexpected("a number is missing; write one, or remove the setting");
  const char* end = text.data() + text.size();
  const auto [parsed, error] = std::from_chars(text.data(), end, field);
  if (parsed != end) return std::unexpected("invalid digit found in " + Shown(text) + "; write a number, digits only");
  if (error == std::errc()) return {};
  return std::unexpected("number too large: " + Shown(text) + "; write one up to " +
                         std::to_string(std::numeric_limits<Number>::max()));
}

template <class T>
Result ParseInto(std::optional<T>& field, const std::string& text) {
  return ParseInto(field.emplace(), text);
}

// Applies the rule of one setting to its field, and brings the value into its normal form.
struct ValueCheck {
  Result operator()(std::string* text) const {
    const auto* rule = std::get_if<TextRule>(&setting.rule);
    if (rule == nullptr) return {};
    const auto normal = rule->check(*text);
    if (normal) return ParseInto(*text, *normal);
    const bool is_secret = setting.kind.is_secret;
    const std::string given = NameOf(config, setting.key) + (is_secret ? "" : " is " + Shown(*text));
    if (const auto repaired = rule->repair == nullptr ? normal : rule->check(rule->repair(*text))) {
      Warn(given + (is_secret ? " is used without its line end" : " and is taken as " + Shown(*repaired)));
      return ParseInto(*text, *repaired);
    }
    if (rule->otherwise == TextRule::Unusable::kRefused) return std::unexpected(given + ": " + normal.error());
    const bool is_ignored = rule->otherwise == TextRule::Unusable::kIgnored;
    Warn(given + (is_secret ? "" : " and") + (is_ignored ? " is ignored: " : " cannot be used: ") + normal.error());
    if (is_ignored) setting.Reset();
    return {};
  }

  Result operator()(std::uint64_t* number) const {
    const auto* bounds = std::get_if<Bounds>(&setting.rule);
    if (bounds == nullptr || (*number >= bounds->min && *number <= bounds->max)) return {};
    const std::uint64_t given = std::exchange(*number, std::clamp(*number, bounds->min, bounds->max));
    if (bounds->outside == Bounds::Outside::kClampedSilently) return {};
    const std::string problem = NameOf(config, setting.key) + " is " + std::to_string(given);
    if (bounds->outside == Bounds::Outside::kRefused) return std::unexpected(problem + ": " + Advice(*bounds));
    Warn(problem + " and is taken as " + (given == 0 ? "the default" : std::to_string(*number)) + ": " +
         Advice(*bounds));
    if (given == 0) setting.Reset();
    return {};
  }

  Result operator()(std::vector<std::string>* list) const {
    for (std::string& text : *list) RETURN_IF_ERROR((*this)(&text));
    return {};
  }

  template <class T>
  Result operator()(std::optional<T>* value) const {
    return *value ? (*this)(&**value) : Result();
  }
  Result operator()(auto* /*without_a_rule*/) const { return {}; }

  void Warn(std::string text) const { config.value_warnings.push_back(std::move(text)); }

  [[nodiscard]] std::string Advice(const Bounds& bounds) const {
    const std::string least = std::to_string(bounds.min);
    const std::string range =
        bounds.max == UINT64_MAX ? least + " or more" : "from " + least + " to " + std::to_string(bounds.max);
    return "write a number " + range + " (" + std::string(setting.kind.unit) + ")";
  }

  Config& config;
  const Setting& setting;
};

// Splits list items that hold several addresses, such as "a:1,b:2" or "[a:1,b:2]", and warns about each.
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

// Warns if other machines cannot use the advertised address. A wildcard host would connect them to themselves, and for
// port 0 the port that the system chooses is not advertised.
void WarnOfUnreachable(Config& config, const char* host_key, const char* port_key, const Endpoint& advertised) {
  if (advertised.host == "0.0.0.0" || advertised.host == "[::]") {
    config.warnings.push_back(
        NameOf(config, host_key) + " is " + advertised.host +
        ", under which other machines reach only themselves: advertise this machine's own address");
  }
  if (advertised.port != 0) return;
  config.warnings.push_back(NameOf(config, port_key) +
                            " has port 0, at which peers and clients cannot reach this node: name a port");
}

std::string ShortName(std::string_view key) {
  if (key.starts_with(kRaftTable)) key.remove_prefix(kRaftTable.size());
  return std::string(key.substr(key.starts_with('.') ? 1 : 0));
}

std::string DescribeSource(const ValueSource& source) {
  switch (source.kind) {
    case ValueSource::Kind::kFile: return "file " + source.name;
    case ValueSource::Kind::kVariable: return "environment variable " + source.name;
    case ValueSource::Kind::kFlag: return "flag " + source.name;
  }
  return source.name;
}

}  // namespace

bool Setting::has_value() const {
  return std::visit([]<class T>(T* value) { return *value != T(); }, field);
}

std::string Setting::FlagName() const {
  std::string flag = "--" + ShortName(key);
  for (const char separator : {'.', '_'}) std::ranges::replace(flag, separator, '-');
  return flag;
}

std::string Setting::JsonPath() const {
  if (display.path != nullptr) return display.path;
  return (key.starts_with(kRaftTable) ? "service." : "") + key;
}

Result Setting::Assign(const std::string& text) const {
  if (kind != kCommaList) return std::visit([&text](auto* value) { return ParseInto(*value, text); }, field);
  std::ranges::move(SplitList(text), std::back_inserter(*std::get<std::vector<std::string>*>(field)));
  return {};
}

void Setting::Reset() const {
  const auto reset = [this]<class T>(T* value) {
    *value = T();
    constexpr bool kIsOptional = requires { value->has_value(); };
    if (!kIsOptional && !default_text.empty()) CHECK(Assign(default_text).has_value());
  };
  std::visit(reset, field);
}

bool CameFromFlag(const Config& config, const char* key) {
  const auto source = config.sources.find(key);
  return source != config.sources.end() && source->second.kind == ValueSource::Kind::kFlag;
}

std::string NameOf(const Config& config, std::string_view key) {
  const auto source = config.sources.find(std::string(key));
  return "`" + ShortName(key) + "` (" + (source == config.sources.end() ? "default" : DescribeSource(source->second)) +
         ")";
}

Result NormaliseValues(Config& config) {
  RaftConfig& raft = config.raft;
  SplitAddresses(config, "raft_config.join", raft.join);
  SplitAddresses(config, "raft_config.leave_via", raft.leave_via);
  for (const Setting& setting : SettingsOf(config)) {
    if (!config.sources.contains(setting.key)) continue;
    RETURN_IF_ERROR(std::visit(ValueCheck{config, setting}, setting.field));
  }
  WarnOfUnreachable(config, "raft_config.raft_advertise_host", "raft_config.raft_api_port",
                    {raft.raft_advertise_host, raft.raft_api_port});
  if (const auto listen = SplitHostPort(config.grpc_api_address)) {
    WarnOfUnreachable(config, "grpc_api_advertise_host", "grpc_api_address",
                      {config.grpc_api_advertise_host.value_or(""), listen->port});
  }
  if (raft.leave_id && raft.leave_via.empty()) {
    config.warnings.push_back(NameOf(config, "raft_config.leave_id") +
                              " has no effect without `leave_via`: name members that are to remove the node");
  }
  return {};
}

}  // namespace metasrv::config
