#include "server/access/policy.h"

#include <algorithm>
#include <array>

namespace metasrv::server::access {
namespace {

constexpr Rule Client(std::string_view path, Action action) { return {Port::kClient, path, action}; }
constexpr Rule Raft(std::string_view path, Action action) { return {Port::kRaft, path, action}; }
constexpr Rule Admin(std::string_view path, Action action) { return {Port::kAdmin, path, action}; }
constexpr Rule Audited(Rule rule) {
  rule.is_audited = true;
  return rule;
}
constexpr Rule OpenWithoutLogins(Rule rule) {
  rule.is_open_without_logins = true;
  return rule;
}
constexpr Rule Posted(Rule rule) {
  rule.prefers_post = true;
  return rule;
}
constexpr Rule LongLived(Rule rule) {
  rule.is_long_lived = true;
  return rule;
}

constexpr std::array kRules{
    Client("/meta.MetaService/Handshake", Action::kProbe),
    Client("/meta.MetaService/MemberList", Action::kStatus),
    Client("/meta.MetaService/GetClusterStatus", Action::kStatus),
    Client("/meta.MetaService/GetClientInfo", Action::kStatus),
    OpenWithoutLogins(Client("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Action::kStatus)),
    Client("/meta.MetaService/KvReadV1", Action::kRead),
    Client("/meta.MetaService/KvList", Action::kRead),
    LongLived(Client("/meta.MetaService/KvGetMany", Action::kRead)),
    LongLived(Client("/meta.MetaService/Watch", Action::kRead)),
    Client("/meta.MetaService/SnapshotKeysLayout", Action::kRead),
    LongLived(Audited(Client("/meta.MetaService/Export", Action::kRead))),
    LongLived(Audited(Client("/meta.MetaService/ExportV1", Action::kRead))),
    Client("/meta.MetaService/KvApi", Action::kWrite),
    Client("/meta.MetaService/Transaction", Action::kWrite),
    Client("/meta.MetaService/KvTransaction", Action::kWrite),

    Raft("/meta.RaftService/KvReadV1", Action::kRead),
    Raft("/meta.RaftService/Forward", Action::kForward),
    LongLived(Raft("/metasrv.pb.PeerService/Deliver", Action::kReplicate)),
    Raft("/metasrv.pb.PeerService/Call", Action::kReplicate),

    Admin("/v1/health", Action::kProbe),
    Admin("/v1/ready", Action::kProbe),
    Admin("/", Action::kStatus),
    Admin("/manual", Action::kStatus),
    Admin("/v1/config", Action::kStatus),
    Admin("/v1/cluster/nodes", Action::kStatus),
    Admin("/v1/cluster/status", Action::kStatus),
    Admin("/v1/cluster/state", Action::kStatus),
    Admin("/v1/cluster/state_hash", Action::kStatus),
    Admin("/v1/cluster/overview", Action::kStatus),
    Admin("/v1/cluster/bug_report", Action::kStatus),
    Admin("/v1/cluster/top", Action::kStatus),
    Admin("/v1/cluster/top/keys", Action::kKeyNames),
    Admin("/v1/features/list", Action::kStatus),
    Admin("/v1/metrics", Action::kStatus),
    Admin("/metrics", Action::kStatus),
    Admin("/debug/home", Action::kStatus),
    Admin("/debug/pprof/profile", Action::kProfile),
    Posted(Admin("/v1/ctrl/trigger_snapshot", Action::kControl)),
    Audited(Admin("/v1/ctrl/trigger_backup", Action::kControl)),
    Posted(Audited(Admin("/v1/ctrl/trigger_transfer_leader", Action::kControl))),
    Audited(Admin("/v1/ctrl/member", Action::kControl)),
    Audited(Admin("/v1/ctrl/remove_member", Action::kChangeVoters)),
    Audited(Admin("/v1/ctrl/force_single_voter", Action::kChangeVoters)),
    Audited(Admin("/v1/ctrl/confirm_move", Action::kChangeVoters)),
    Posted(Audited(Admin("/v1/features/set", Action::kControl))),
};

Verdict ByLogin(Action action, Role role) {
  if (role == Role::kNone) return Verdict::kNeedsLogin;
  if (action == Action::kStatus) return Verdict::kAllowed;
  if (role == Role::kStatusOnly) return Verdict::kStatusOnly;
  const bool only_reads = action == Action::kProfile || action == Action::kKeyNames || action == Action::kRead;
  return only_reads || role == Role::kReadWrite ? Verdict::kAllowed : Verdict::kReadOnly;
}

Verdict OnClientPort(const Setup& setup, const Rule& rule, const Proof& proof) {
  return rule.is_open_without_logins && !setup.has_logins ? Verdict::kAllowed : ByLogin(rule.action, proof.login);
}

// Members that have neither a secret nor a certificate cannot be distinguished from other callers, so the peer calls
// stay open unless the configuration requires one of the two.
Verdict OnRaftPort(const Setup& setup, const Rule& rule, const Proof& proof) {
  if (setup.demands_secret && !proof.has_secret) return Verdict::kNeedsSecret;
  if (proof.has_secret || proof.has_node_certificate) return Verdict::kAllowed;
  if (rule.action == Action::kReplicate) {
    return setup.demands_node_certificates ? Verdict::kNeedsNodeCertificate : Verdict::kAllowed;
  }
  return setup.checks_passwords ? ByLogin(rule.action, proof.login) : Verdict::kAllowed;
}

bool NeedsLogin(const Setup& setup, bool is_control) {
  if (setup.token_check == TokenCheck::kStrict) return true;
  switch (setup.admin_login) {
    case AdminLogin::kNone: return false;
    case AdminLogin::kControlRequests: return is_control;
    case AdminLogin::kAll: return true;
  }
  return true;
}

bool RaftPortServes(const Setup& setup, const Proof& proof) {
  const Rule forward = Raft("", Action::kForward);
  return proof.reaches_raft_port && !setup.demands_node_certificates &&
         OnRaftPort(setup, forward, {}) == Verdict::kAllowed;
}

Verdict OnAdminPort(const Setup& setup, const Rule& rule, const Proof& proof) {
  if (const Verdict verdict = DecideBeforeRouting(setup, proof); verdict != Verdict::kAllowed) return verdict;
  // A browser sends a login only to the site for which the user has given it.
  if (proof.has_foreign_host && proof.login == Role::kNone && setup.admin_login != AdminLogin::kAll)
    return Verdict::kForeignHost;
  // Only a caller that could read keys through the client port sees their names.
  if (rule.action == Action::kKeyNames) {
    if (!setup.admin_callers_reach_clients) return Verdict::kNeedsClientPort;
    if (setup.has_logins) return ByLogin(rule.action, proof.login);
  }
  const bool is_control = rule.action == Action::kControl || rule.action == Action::kChangeVoters;
  if (is_control && proof.is_head) return Verdict::kHead;
  if (is_control && proof.is_cross_site) return Verdict::kCrossSite;
  if (NeedsLogin(setup, is_control)) return ByLogin(rule.action, proof.login);
  // Upstream changes its members only through the raft port, so the admin port must not bypass that port's protection.
  if (rule.action != Action::kChangeVoters || setup.is_admin_port_private || RaftPortServes(setup, proof))
    return Verdict::kAllowed;
  return setup.has_logins || proof.login != Role::kNone ? ByLogin(rule.action, proof.login) : Verdict::kNeedsRaftPort;
}

}  // namespace

const char* ToString(Port port) {
  if (port == Port::kClient) return "client";
  return port == Port::kRaft ? "raft" : "admin";
}

std::span<const Rule> Rules() { return kRules; }

const Rule* FindRule(Port port, std::string_view path) {
  const auto* const found =
      std::ranges::find_if(kRules, [&](const Rule& rule) { return rule.port == port && rule.path == path; });
  return found == kRules.end() ? nullptr : found;
}

bool AcceptsAdminPasswords(const Setup& setup) {
  return setup.token_check != TokenCheck::kStrict || setup.admin_login != AdminLogin::kNone;
}

Verdict DecideBeforeRouting(const Setup& setup, const Proof& proof) {
  const bool is_refused = setup.token_check == TokenCheck::kStrict && proof.login == Role::kNone;
  return is_refused ? Verdict::kNeedsAdminToken : Verdict::kAllowed;
}

Verdict Decide(const Setup& setup, const Rule& rule, const Proof& proof) {
  if (rule.action == Action::kProbe) return Verdict::kAllowed;
  if (rule.port == Port::kClient) return OnClientPort(setup, rule, proof);
  return rule.port == Port::kRaft ? OnRaftPort(setup, rule, proof) : OnAdminPort(setup, rule, proof);
}

}  // namespace metasrv::server::access
