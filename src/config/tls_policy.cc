#include "config/tls_policy.h"

#include <algorithm>

#include "common/result.h"
#include "config/rules.h"

namespace metasrv::config {
namespace {

constexpr const char* kGroupsKey = "tls_key_exchange_groups";

// The errors contain upstream's texts, and come in its order.
std::expected<std::vector<io::TlsGroup>, std::string> ParseGroups(const Config& config) {
  const std::string setting = NameOf(config, kGroupsKey) + ": ";
  std::vector<io::TlsGroup> groups;
  for (const std::string& name : config.tls_key_exchange_groups) {
    const auto group = io::ParseTlsGroup(name);
    if (!group) {
      return std::unexpected(
          setting + "unsupported TLS key exchange group " + Shown(name) +
          "; write X25519MLKEM768, X25519, secp256r1, secp384r1, secp256r1MLKEM768, MLKEM768 or MLKEM1024");
    }
    groups.push_back(*group);
  }
  for (const io::TlsGroup group : groups) {
    if (std::ranges::count(groups, group) > 1)
      return std::unexpected(setting + "TLS key exchange group " + Shown(io::NameOf(group)) +
                             " is listed more than once");
  }
  if (groups.empty())
    return std::unexpected(setting + "the list of TLS key exchange groups is empty; name one, or remove the setting");
  return groups;
}

}  // namespace

std::expected<ConfiguredTlsPolicy, std::string> TlsPolicyOf(const Config& config) {
  const std::string& version = config.tls_min_protocol_version;
  if (version != "1.2" && version != "1.3") {
    return std::unexpected(NameOf(config, "tls_min_protocol_version") + ": invalid TLS minimum protocol version " +
                           Shown(version) + "; write 1.2 or 1.3");
  }
  ASSIGN_OR_RETURN(const auto groups, ParseGroups(config));
  ConfiguredTlsPolicy result{.policy = {.allows_tls12 = version == "1.2", .groups = groups}, .warnings = {}};
  const std::string setting = NameOf(config, kGroupsKey) + ": ";
  if (result.policy.allows_tls12 && std::ranges::all_of(groups, io::NeedsTls13)) {
    return std::unexpected(setting +
                           "none of the TLS key exchange groups can be used with TLS 1.2; add one without MLKEM, or "
                           "set `tls_min_protocol_version` to 1.3");
  }
  if (!config.sources.contains(kGroupsKey)) return result;
  for (const io::TlsGroup group : groups) {
    if (io::IsAvailable(group)) continue;
    result.warnings.push_back(setting + "this machine's OpenSSL lacks the TLS key exchange group " +
                              Shown(io::NameOf(group)) + ", so it is not used");
  }
  if (result.warnings.size() < groups.size()) return result;
  return std::unexpected(setting +
                         "this machine's OpenSSL has none of these TLS key exchange groups; add another, such as "
                         "X25519. Those with MLKEM need OpenSSL 3.5");
}

}  // namespace metasrv::config
