// Tests the access policy: every call and route against every security setup.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "server/access/browser.h"
#include "server/access/exposure.h"
#include "server/access/listen_addresses.h"
#include "server/admin/routes.h"
#include "server/metrics/audit.h"
#include "tests/server/test_server.h"

namespace metasrv::server::access {
namespace {

using Paths = std::set<std::string>;
using NodeSetup = access::Setup;  // inside a test, GoogleTest's private Test::Setup hides the name

Paths PathsWithRule(Port port) {
  Paths paths;
  for (const Rule& rule : Rules()) {
    if (rule.port == port) paths.emplace(rule.path);
  }
  return paths;
}

Paths KeysOf(const auto&... maps) {
  Paths paths;
  const auto add = [&paths](const auto& map) {
    for (const auto& [path, handler] : map) paths.emplace(path);
  };
  (add(maps), ...);
  return paths;
}

std::vector<NodeSetup> AllSetups() {
  std::vector<NodeSetup> setups;
  for (const auto& [has_logins, checks] : {std::pair{false, false}, {true, false}, {true, true}}) {
    for (const AdminLogin admin : {AdminLogin::kNone, AdminLogin::kControlRequests, AdminLogin::kAll}) {
      for (const int raft : {0, 1, 2, 3}) setups.push_back({has_logins, checks, admin, raft % 2 == 1, raft >= 2, true});
    }
  }
  return setups;
}

// Calls `check(setup, rule)` for every combination of setup and rule.
void ForAll(const auto& check) {
  int number = 0;
  for (const NodeSetup& setup : AllSetups()) {
    for (const Rule& rule : Rules()) {
      SCOPED_TRACE("setup " + std::to_string(number) + ", " + std::string(rule.path));
      check(setup, rule);
    }
    ++number;
  }
}

bool Allows(const NodeSetup& setup, const Rule& rule, const Proof& proof) {
  return Decide(setup, rule, proof) == Verdict::kAllowed;
}

bool GivesKeys(const Rule& rule) {
  return rule.action != Action::kProbe && rule.action != Action::kStatus && rule.action != Action::kProfile &&
         rule.action != Action::kControl && rule.action != Action::kChangeVoters;
}

TEST(Policy, HasExactlyOneRowForEveryCallAndRouteThatIsServed) {
  TestServer server(TestServer::Kind::kAlone);
  const Paths client = server.Calls(PortName::kClient);
  const Paths raft = server.Calls(PortName::kRaft);
  const Paths routes = KeysOf(AdminRoutes(), MetricRoutes());
  EXPECT_EQ(client, PathsWithRule(Port::kClient));
  EXPECT_EQ(raft, PathsWithRule(Port::kRaft));
  EXPECT_EQ(routes, PathsWithRule(Port::kAdmin));
  EXPECT_EQ(Rules().size(), client.size() + raft.size() + routes.size());
}

TEST(Policy, WithLoginsAnAnonymousCallerGetsKeysOnlyThroughUnauthenticatedReplication) {
  ForAll([](const NodeSetup& setup, const Rule& rule) {
    if (!setup.checks_passwords || !GivesKeys(rule)) return;
    const bool members_prove_nothing = !setup.demands_secret && !setup.demands_node_certificates;
    EXPECT_EQ(Allows(setup, rule, {}), rule.action == Action::kReplicate && members_prove_nothing);
  });
}

TEST(Policy, DemandsTheHandshakesTokenForEveryOtherCallOfTheClientApi) {
  ForAll([](const NodeSetup& setup, const Rule& rule) {
    if (!rule.path.starts_with("/meta.MetaService/")) return;
    EXPECT_EQ(Allows(setup, rule, {}), rule.path.ends_with("/Handshake"));
  });
}

TEST(Policy, AllowsEverythingToACallerThatHasProvedEverything) {
  ForAll([](NodeSetup setup, const Rule& rule) {
    setup.is_admin_port_private = !setup.has_logins;
    EXPECT_TRUE(Allows(setup, rule, {.login = Role::kReadWrite, .has_secret = true, .has_node_certificate = true}));
  });
}

TEST(Policy, LetsAnAnonymousCallerChangeTheVotersOnlyIfTheRaftPortWould) {
  const Rule& forward = *FindRule(Port::kRaft, "/meta.RaftService/Forward");
  for (const NodeSetup& setup : AllSetups()) {
    const bool is_open = Allows(setup, forward, {}) && !setup.demands_node_certificates;
    for (const char* path : {"/v1/ctrl/remove_member", "/v1/ctrl/force_single_voter", "/v1/ctrl/confirm_move"}) {
      const Rule& rule = *FindRule(Port::kAdmin, path);
      EXPECT_FALSE(Allows(setup, rule, {}));
      EXPECT_EQ(Allows(setup, rule, {.reaches_raft_port = true}), is_open && setup.admin_login == AdminLogin::kNone);
    }
  }
}

TEST(ListenAddresses, AdmitCallersOnThisMachineAndThoseThatReachOneOfThem) {
  const auto admits = [](const char* bound, const char* reached) { return ListenAddresses{{bound}}.Admits(reached); };
  EXPECT_TRUE(admits("10.0.0.1", "127.0.0.1") && admits("127.0.0.1", "::1"));
  EXPECT_TRUE(admits("10.0.0.1", "10.0.0.1") && admits("0.0.0.0", "10.0.0.1") && admits("::", "10.0.0.1"));
  EXPECT_FALSE(admits("127.0.0.1", "10.0.0.1") || admits("10.0.0.1", "192.0.2.1") || admits("0.0.0.0", "fd00::1"));
  EXPECT_FALSE(ListenAddresses().Admits("127.0.0.1") || ListenAddresses().is_loopback());
}

TEST(Browsers, MustUseAnAddressOrANameOfTheNodeUnlessThereIsTls) {
  const auto is_foreign = [](const char* host, const char* agent = "Mozilla/5.0", bool has_tls = false) {
    return HasForeignHost({.headers = {{"host", host}, {"user-agent", agent}}, .has_tls = has_tls}, {"Meta-1.lan"});
  };
  for (const char* host : {"10.0.0.1:28002", "[::1]:28002", "localhost", "meta-1.lan:1", "META-1.lan.", "meta-1:1"})
    EXPECT_FALSE(is_foreign(host)) << host;
  for (const char* host : {"other.example:28002", "meta-1.lan.other.example", "127.0.0.1.other.example"})
    EXPECT_TRUE(is_foreign(host)) << host;
  EXPECT_FALSE(is_foreign("balancer.example", "curl/8"));
  EXPECT_FALSE(is_foreign("balancer.example", "Mozilla/5.0", true));
}

TEST(Browsers, AreToldFromScriptsByTheirLanguages) {
  const auto is_browser = [](const char* languages) {
    return HasForeignHost({.headers = {{"host", "alias"}, {"user-agent", "node"}, {"accept-language", languages}}}, {});
  };
  EXPECT_FALSE(is_browser("*"));
  EXPECT_TRUE(is_browser("en-US,en;q=0.5"));
}

TEST(Policy, AnswersOnlyProbesToABrowserUnderAForeignNameWithoutALogin) {
  ForAll([](const NodeSetup& setup, const Rule& rule) {
    if (rule.port != Port::kAdmin) return;
    EXPECT_EQ(Allows(setup, rule, {.has_foreign_host = true, .reaches_raft_port = true}),
              rule.action == Action::kProbe);
  });
}

TEST(Policy, GivesAReadOnlyLoginOnlyReadsBeyondAnonymousAccess) {
  ForAll([](const NodeSetup& setup, const Rule& rule) {
    const bool only_reads = rule.action == Action::kRead || rule.action == Action::kKeyNames ||
                            rule.action == Action::kStatus || rule.action == Action::kProfile;
    const bool reaches_port = rule.port != Port::kRaft || !setup.demands_secret;
    EXPECT_EQ(Allows(setup, rule, {.login = Role::kReadOnly}), (only_reads && reaches_port) || Allows(setup, rule, {}));
  });
}

TEST(Policy, GivesAStatusOnlyLoginOnlyTheStatusBeyondAnonymousAccess) {
  ForAll([](const NodeSetup& setup, const Rule& rule) {
    EXPECT_EQ(Allows(setup, rule, {.login = Role::kStatusOnly}),
              rule.action == Action::kStatus || Allows(setup, rule, {}));
  });
}

TEST(Policy, ShowsKeyNamesOnlyToCallersThatCouldReadKeysThroughTheClientPort) {
  const Rule& names = *FindRule(Port::kAdmin, "/v1/cluster/top/keys");
  const Rule& status = *FindRule(Port::kAdmin, "/v1/cluster/top");
  const Rule& read = *FindRule(Port::kClient, "/meta.MetaService/Watch");
  for (NodeSetup setup : AllSetups()) {
    for (const Role role : {Role::kNone, Role::kStatusOnly, Role::kReadOnly, Role::kReadWrite}) {
      if (role == Role::kStatusOnly && !setup.has_logins) continue;  // no caller can have that role
      const Proof proof{.login = role};
      setup.admin_callers_reach_clients = true;
      const bool can_read = !setup.has_logins || Allows(setup, read, proof);  // any caller gets a token without logins
      EXPECT_EQ(Allows(setup, names, proof), can_read && Allows(setup, status, proof));
      setup.admin_callers_reach_clients = false;
      EXPECT_FALSE(Allows(setup, names, proof));
    }
  }
}

TEST(Policy, NeverAcceptsALoginAsANodeCredential) {
  ForAll([](const NodeSetup& setup, const Rule& rule) {
    if (rule.action != Action::kReplicate) return;
    EXPECT_EQ(Allows(setup, rule, {.login = Role::kReadWrite}), Allows(setup, rule, {}));
    EXPECT_EQ(Allows(setup, rule, {.has_node_certificate = true}), !setup.demands_secret);
  });
}

TEST(Policy, RefusesHeadAndCrossSiteControlRequestsAndKeepsProbesOpen) {
  ForAll([](const NodeSetup& setup, const Rule& rule) {
    if (rule.port != Port::kAdmin || rule.action == Action::kKeyNames) return;
    const bool is_control = rule.path.starts_with("/v1/ctrl/") || rule.path == "/v1/features/set";
    const bool is_probe = rule.path == "/v1/health" || rule.path == "/v1/ready";
    EXPECT_EQ(Allows(setup, rule, {.login = Role::kReadWrite, .is_head = true}), !is_control);
    EXPECT_EQ(Allows(setup, rule, {.login = Role::kReadWrite, .is_cross_site = true}), !is_control);
    const bool is_open =
        setup.admin_login == AdminLogin::kNone || (setup.admin_login == AdminLogin::kControlRequests && !is_control);
    NodeSetup on_loopback = setup;
    on_loopback.is_admin_port_private = true;
    EXPECT_EQ(Allows(on_loopback, rule, {}), is_probe || is_open);
  });
}

TEST(Exposure, WarnsOfEveryPortThatGivesKeysToTheNetworkWithoutCredentials) {
  for (const NodeSetup& setup : AllSetups()) {
    const Report report =
        Describe(setup, {Reach(), Reach{.needs_certificate = setup.demands_node_certificates}, Reach()});
    const auto warns_of = [&report](const char* port) {
      return std::ranges::any_of(report.warnings, [port](const Warning& warning) {
        return warning.text.contains(port) && warning.text.contains("read keys");
      });
    };
    EXPECT_EQ(warns_of("client port"), !setup.checks_passwords);
    EXPECT_EQ(warns_of("raft port"), !setup.demands_secret && !setup.demands_node_certificates);
    EXPECT_FALSE(warns_of("admin port"));
  }
}

TEST(Exposure, StatesLoopbackPortsWithoutAWarningUnlessTheyDefeatALogin) {
  constexpr Reach kLocal{.is_loopback = true};
  const Report open = Describe({}, {kLocal, kLocal, kLocal});
  EXPECT_EQ(open.lines[2], "admin port: any caller on this machine can send control requests");
  EXPECT_TRUE(open.warnings.empty());
  const Report with_login = Describe({.has_logins = true, .checks_passwords = true}, {kLocal, kLocal, kLocal});
  EXPECT_EQ(with_login.lines[0], "client port: logins can read keys, read-write logins can write keys");
  ASSERT_EQ(with_login.warnings.size(), 1U);
  EXPECT_TRUE(with_login.warnings[0].text.starts_with("the raft port is open"));
}

TEST(Exposure, StatesTheTlsOfEachPort) {
  EXPECT_EQ(Describe({}, {Reach{.tls = Tls::kRequired}, Reach{.tls = Tls::kOptional}, Reach()}).lines.back(),
            "TLS: client port demands it, raft port accepts plain text too, admin port has none");
}

TEST(Browsers, CountAsCrossSiteUnlessTheyProveTheOpposite) {
  const auto is_cross_site = [](decltype(net::HttpRequest::headers) headers) {
    headers.emplace("host", "meta:28002");
    return MayBeCrossSite({.headers = std::move(headers)});
  };
  const char* const browser = "Mozilla/5.0 (X11; Linux x86_64)";
  EXPECT_TRUE(is_cross_site({{"sec-fetch-site", "cross-site"}}));
  EXPECT_TRUE(is_cross_site({{"sec-fetch-site", "same-site"}}));
  EXPECT_TRUE(is_cross_site({{"sec-fetch-site", "none"}, {"sec-purpose", "prefetch"}}));
  EXPECT_TRUE(is_cross_site({{"origin", "null"}}));
  EXPECT_TRUE(is_cross_site({{"referer", "http://meta:28002.example/"}}));
  EXPECT_TRUE(is_cross_site({{"user-agent", browser}}));
  EXPECT_FALSE(is_cross_site({{"user-agent", browser}, {"sec-fetch-site", "same-origin"}}));
  EXPECT_FALSE(is_cross_site({{"user-agent", browser}, {"referer", "http://meta:28002/"}}));
  EXPECT_FALSE(is_cross_site({{"user-agent", browser}, {"x-requested-with", "databend-meta"}}));
  EXPECT_FALSE(is_cross_site({{"user-agent", "Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4.0"}}));
  EXPECT_FALSE(is_cross_site({{"user-agent", "curl/7.88.1"}}));
  EXPECT_FALSE(is_cross_site({}));
}

TEST(LineLimiter, AdmitsOneLineForEachHostAndAHundredInAllAndCountsTheRest) {
  LineLimiter limiter;
  const Instant now;
  EXPECT_EQ(limiter.Admit("10.0.0.1:1", now), 0U);
  EXPECT_EQ(limiter.Admit("10.0.0.1:2", now), std::nullopt);
  EXPECT_EQ(limiter.Admit("10.0.0.2:1", now), 1U);
  int admitted = 2;
  for (int host = 0; host < 200; ++host)
    admitted += limiter.Admit("10.0.1." + std::to_string(host) + ":1", now) ? 1 : 0;
  EXPECT_EQ(admitted, 100);
  EXPECT_EQ(limiter.Admit("10.0.0.1:3", now + Duration::Seconds(10)), 102U);
}

}  // namespace
}  // namespace metasrv::server::access
