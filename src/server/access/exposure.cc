#include "server/access/exposure.h"

#include <algorithm>
#include <utility>

namespace metasrv::server::access {
namespace {

struct Ability {
  Action action;
  const char* label;
  const char* description;
};

constexpr std::array kAbilities{Ability{Action::kRead, "read", "read keys"},
                                Ability{Action::kWrite, "write", "write keys"},
                                Ability{Action::kControl, "order", "send control requests"}};

bool Grants(const Rule& rule, Action action) {
  return rule.action == action || rule.action == Action::kForward || rule.action == Action::kReplicate;
}

bool IsAllowed(const Setup& setup, Port port, Action action, const Proof& proof) {
  return std::ranges::any_of(Rules(), [&](const Rule& rule) {
    return rule.port == port && Grants(rule, action) && Decide(setup, rule, proof) == Verdict::kAllowed;
  });
}

// Returns whether a caller without credentials may do `action`. On the client port any caller gets a token, unless
// passwords are checked.
bool IsAllowedAnonymously(const Setup& setup, Port port, Action action) {
  const bool gets_token = port == Port::kClient && !setup.checks_passwords;
  return IsAllowed(setup, port, action, {.login = gets_token ? Role::kReadWrite : Role::kNone});
}

void Append(std::string& list, const std::string& item, const char* separator) {
  if (!item.empty()) list.append(list.empty() ? "" : separator).append(item);
}

// Returns a description of the callers that may do `action` on `port`. It is empty if the port does not offer `action`.
std::string Callers(const Setup& setup, Port port, const Reach& reach, Action action) {
  if (IsAllowedAnonymously(setup, port, action)) {
    if (reach.needs_certificate) return "any holder of a certificate";
    return reach.is_loopback ? "any caller on this machine" : "any caller";
  }
  std::string callers;
  if (IsAllowed(setup, port, action, {.has_secret = true, .has_node_certificate = true})) callers = "nodes";
  if (port == Port::kAdmin && setup.token_check != TokenCheck::kOff) {
    if (!IsAllowed(setup, port, action, {.login = Role::kReadWrite})) return callers;
    Append(callers, "holders of a token", " and ");
    if (!AcceptsAdminPasswords(setup)) return callers;
  }
  if (IsAllowed(setup, port, action, {.login = Role::kReadOnly})) {
    Append(callers, "logins", " and ");
  } else if (IsAllowed(setup, port, action, {.login = Role::kReadWrite})) {
    Append(callers, "read-write logins", " and ");
  }
  return callers;
}

const char* Remedy(const Setup& setup, Port port) {
  if (port == Port::kRaft) {
    return "Set `raft_secret` without `raft_secret_strict = false`, or mutual TLS with `raft_tls_ca` (SECURITY.md).";
  }
  if (port == Port::kAdmin) {
    return setup.token_check == TokenCheck::kLenient
               ? "Set `strict = true` in [admin_auth] once all callers send their token (SECURITY.md)."
               : "Configure tokens in [admin_auth], a login and `admin_api_login`, or `admin_tls_client_ca` "
                 "(SECURITY.md).";
  }
  return setup.has_logins ? "Set `strict = true` in [grpc_auth] once all clients send their password (SECURITY.md)."
                          : "Configure a login in [grpc_auth], or `grpc_tls_client_ca` (SECURITY.md).";
}

const char* TlsText(Tls tls) {
  if (tls == Tls::kOff) return "has none";
  return tls == Tls::kOptional ? "accepts plain text too" : "demands it";
}

void AddPort(const Setup& setup, Port port, const Reach& reach, Report& report) {
  const char* const name = ToString(port);
  std::string abilities;
  std::string open;
  for (const Ability& ability : kAbilities) {
    const std::string callers = Callers(setup, port, reach, ability.action);
    if (callers.empty()) continue;
    Append(abilities, callers + " can " + ability.description, ", ");
    const bool is_open = !reach.needs_certificate && IsAllowedAnonymously(setup, port, ability.action);
    report.exposures.push_back({port, ability.label, is_open});
    if (is_open) Append(open, ability.description, " and ");
  }
  report.lines.push_back(std::string(name) + " port: " + abilities);
  const bool defeats_login = setup.has_logins && port != Port::kAdmin;
  if (open.empty() || (reach.is_loopback && !defeats_login)) return;
  report.warnings.push_back(
      {std::string("the ") + name + " port is open: a caller without credentials can " + open, Remedy(setup, port)});
}

}  // namespace

Report Describe(const Setup& setup, const std::array<Reach, 3>& reach) {
  Report report;
  std::string encryption;
  for (const Port port : kPorts) {
    const Reach& one = reach.at(std::to_underlying(port));
    AddPort(setup, port, one, report);
    Append(encryption, std::string(ToString(port)) + " port " + TlsText(one.tls), ", ");
  }
  report.lines.push_back("TLS: " + encryption);
  return report;
}

}  // namespace metasrv::server::access
