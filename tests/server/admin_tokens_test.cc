// Tests the bearer tokens of the admin port, from the configuration file to the gate's answer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "config/access.h"
#include "config/protections.h"
#include "config/site.h"
#include "io/real/posix/os_clock.h"
#include "net/text.h"

namespace metasrv::config {
namespace {

using server::access::TokenOutcome;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::SizeIs;
using testing::StartsWith;

const std::string kOps(32, 'o');
const std::string kMonitoring(40, 'm');
const std::string kOnNetwork = "admin_api_address = '0.0.0.0:28002'\n";
const std::string kLenient = "[admin_auth]\nstrict = false\n";
const std::string kLogins =
    "[[grpc_auth.credentials]]\nusername = 'query'\npassword = 'q'\n"
    "[[grpc_auth.credentials]]\nusername = 'backup'\npassword = 'b'\nread_only = true\n";
const std::string kBearerChallenge = R"(WWW-Authenticate: Bearer realm="databend-meta-admin")";
constexpr const char* kSnapshot = "/v1/ctrl/trigger_snapshot";

std::string TokenTable(const std::string& name, const std::string& token) {
  return "[[admin_auth.tokens]]\nname = '" + name + "'\ntoken = '" + token + "'\n";
}
const std::string kTokens = TokenTable("ops", kOps) + TokenTable("monitoring", kMonitoring);

Config ConfigWith(const std::string& toml) {
  Config config;
  EXPECT_TRUE(ApplyToml(toml, config));
  return config;
}

std::string BasicHeader(const std::string& pair) { return "Basic " + net::EncodeBase64(pair); }

// A gate in front of a handler that answers 200 with the admitted user. It keeps what the gate reports.
class GuardedPort : private server::access::GateObserver {
 public:
  explicit GuardedPort(const std::string& toml) : gate(GateOptionsOf(ConfigWith(toml)), clock_, *this) {}

  net::HttpReply Ask(const char* path, const std::optional<std::string>& authorization = {},
                     const char* method = "GET") {
    net::HttpRequest request{.method = method, .path = path};
    if (authorization) request.headers["authorization"] = *authorization;
    return Send(std::move(request));
  }

  net::HttpReply Send(net::HttpRequest request) {
    const net::HttpHandler handler = [this](const auto& /*request*/, const auto& answer) {
      answer({200, gate.admitted_user()});
    };
    net::HttpReply reply;
    (has_routes ? gate.Guard(handler) : gate.GuardWithoutRoutes(handler))(std::move(request),
                                                                          [&reply](auto given) { reply = given; });
    return reply;
  }

 private:
  void AdminTokenAccepted(const std::string& name) override { accepted.push_back(name); }
  void AdminTokenLacking(const server::access::Caller& /*caller*/, std::string_view /*path*/, const char* reason,
                         TokenOutcome outcome) override {
    lacking.emplace_back(reason, outcome);
  }
  void Refused(const server::access::Caller& caller, std::string_view /*what*/, std::string_view why) override {
    audit.append(caller.user).append(" ").append(why).append("\n");
  }
  void Audit(const server::access::Caller& caller, std::string_view what) override { Refused(caller, "", what); }

  io::OsClock clock_;

 public:
  server::access::Gate gate;
  bool has_routes = true;
  std::vector<std::string> accepted;
  std::vector<std::pair<std::string, TokenOutcome>> lacking;
  std::string audit;
};

TEST(AdminTokens, ThatCannotWorkAreRefusedWithUpstreamsTexts) {
  const std::string ops = TokenTable("ops", kOps);
  const std::string unsendable =
      "admin token `ops` must hold visible ASCII only, with no space: it is sent verbatim as an HTTP header value";
  const std::pair<std::string, std::string> rows[] = {
      {"[admin_auth]", "`admin_auth.tokens` must contain at least one token"},
      {"[admin_auth]\nstrict = false\ntokens = []", "`admin_auth.tokens` must contain at least one token"},
      {TokenTable("", "short"), "admin token name must not be empty"},
      {TokenTable("ops", "a b"), unsendable},
      {TokenTable("ops", kOps + "ü"), unsendable},
      {TokenTable("ops", kOps.substr(1)), "admin token `ops` must have at least 32 characters"},
      {ops + ops, "admin token name `ops` is used more than once"},
      {ops + TokenTable("twin", kOps) + TokenTable("", ""), "admin tokens `ops` and `twin` hold the same value"},
      {"[[grpc_auth.credentials]]\nusername = 'q'\npassword = '" + kOps + "'\n" + ops,
       "admin token `ops` is also a gRPC password"},
      {"[raft_config]\nraft_secret = '" + kOps + "'\n" + ops, "admin token `ops` is also a raft secret"},
      {"[raft_config]\nraft_accepted_secrets = ['a', '" + kOps + "']\n" + ops,
       "admin token `ops` is also a raft secret"}};
  for (const auto& [toml, expected] : rows) {
    const std::string error = ValidateAddresses(ConfigWith(toml)).error_or("");
    EXPECT_THAT(error, StartsWith(expected)) << toml;
    EXPECT_THAT(error, Not(HasSubstr(kOps)));
  }
  EXPECT_TRUE(ValidateAddresses(ConfigWith(kTokens)));
}

TEST(AdminTokens, InAMisspeltTableOrKeyStopTheStart) {
  const auto error_of = [](const std::string& toml) { return CheckProtections(ConfigWith(toml)).error_or(""); };
  EXPECT_THAT(error_of("[admin-auth]\nstrict = true"), HasSubstr("it belongs under [admin_auth]"));
  EXPECT_THAT(error_of("[[admin_auth.token]]\nname = 'a'\ntoken = 'b'"),
              HasSubstr("it belongs under [[admin_auth.tokens]]"));
  EXPECT_THAT(error_of("[admin_auth]\nstirct = true"), HasSubstr("did you mean `strict`, under [admin_auth]?"));
  EXPECT_THAT(error_of("[grpc_auth]\nstirct = true"), HasSubstr("did you mean `strict`, under [grpc_auth]?"));
}

TEST(AdminTokens, WithoutQuotesAreNotRepeatedInTheSyntaxError) {
  Config config;
  const std::string error = ApplyToml("[[admin_auth.tokens]]\ntoken = " + std::string(32, '7'), config).error_or("");
  EXPECT_THAT(error, StartsWith("TOML parse error at line 2"));
  EXPECT_THAT(error, Not(HasSubstr("77")));
}

TEST(AdminTokens, AreShownByTheirNamesAlone) {
  const Config config = ConfigWith("admin_api_login = 'all'\n" + kTokens);
  const auto admin = nlohmann::ordered_json::parse(ShowConfig(config))["admin"];
  EXPECT_EQ(admin.back().dump(),
            R"({"tokens":[{"name":"ops","token":"***"},{"name":"monitoring","token":"***"}],"strict":true})");
  EXPECT_THAT(BannerConfig(config), HasSubstr(":28002\nAdmin API auth: strict; tokens: ops, monitoring\ngRPC"));
  EXPECT_THAT(BannerConfig(ConfigWith(kLenient + kTokens)), HasSubstr("auth: permissive; tokens: ops, monitoring\n"));
  EXPECT_THAT(BannerConfig(Config()), HasSubstr("Admin API auth: not configured\n"));
}

TEST(AdminTokens, AreDemandedBeforeRoutingOfEveryRequestButTheProbes) {
  for (const bool has_routes : {true, false}) {
    GuardedPort port(kTokens);
    port.has_routes = has_routes;
    for (const char* method : {"GET", "HEAD", "POST", "PUT"}) {
      for (const char* path : {"/", "/v1/metrics", "/debug/home", "/nothing", "/v1/health/", kSnapshot}) {
        const net::HttpReply reply = port.Ask(path, {}, method);
        EXPECT_EQ(reply.status, 401) << method << " " << path;
        EXPECT_EQ(reply.body, "admin token is missing");
        EXPECT_EQ(reply.header, kBearerChallenge);
      }
    }
    EXPECT_THAT(port.lacking, testing::Each(testing::Pair("missing", TokenOutcome::kRefused)));
    port.lacking.clear();
    EXPECT_EQ(port.Ask("/v1/health").status, 200);
    EXPECT_EQ(port.Ask("/v1/ready", "Bearer " + kOps).status, 200);
    EXPECT_THAT(port.lacking, SizeIs(0));
    EXPECT_THAT(port.accepted, SizeIs(0));
  }
}

TEST(AdminTokens, OpenEveryRouteAndAreCountedAlsoWithoutOne) {
  GuardedPort port(kOnNetwork + "grpc_api_address = '0.0.0.0:9191'\n" + kLenient + kTokens);
  for (const server::access::Rule& rule : server::access::Rules()) {
    if (rule.port != server::access::Port::kAdmin || rule.action == server::access::Action::kProbe) continue;
    EXPECT_EQ(port.Ask(std::string(rule.path).c_str(), "Bearer " + kOps).body, "ops") << rule.path;
  }
  port.accepted.clear();
  EXPECT_EQ(port.Ask("/nothing", "Bearer " + kMonitoring).status, 404);
  EXPECT_EQ(port.Ask("/v1/metrics", "Bearer " + kOps, "POST").status, 405);
  EXPECT_THAT(port.accepted, ElementsAre("monitoring", "ops"));
}

TEST(AdminTokens, CountOnlyAfterTheWordBearerAndASpace) {
  GuardedPort port(kTokens);
  for (const std::string& header : {"Bearer " + kOps, "bEARER " + kOps, "Bearer  \t" + kOps})
    EXPECT_EQ(port.Ask("/v1/metrics", header).status, 200) << header;
  for (const std::string& header : {std::string(), std::string("Bearer"), kOps, "Bearer\t" + kOps, "Token " + kOps,
                                    "Bearer " + kOps + "o", "Bearer " + kOps.substr(1), BasicHeader("ops:" + kOps)}) {
    EXPECT_EQ(port.Ask("/v1/metrics", header).body, "admin token is unaccepted") << header;
  }
}

TEST(AdminTokens, ThatAreLenientServeAndCountARequestWithoutOne) {
  GuardedPort port(kLenient + kTokens);
  EXPECT_EQ(port.Ask(kSnapshot).status, 200);
  EXPECT_EQ(port.Ask(kSnapshot, "Bearer wrong").status, 200);
  EXPECT_THAT(port.lacking, ElementsAre(testing::Pair("missing", TokenOutcome::kWaived),
                                        testing::Pair("unaccepted", TokenOutcome::kWaived)));
}

TEST(AdminTokens, AreNeitherCheckedNorCountedWithoutTheirTable) {
  GuardedPort port("");
  EXPECT_EQ(port.Ask(kSnapshot, "Bearer wrong").status, 200);
  EXPECT_THAT(port.lacking, SizeIs(0));
}

TEST(AdminTokens, ThatAreLenientAdmitNothingThatTheLoginsRefuse) {
  GuardedPort port(kOnNetwork + kLenient + kTokens + kLogins);
  EXPECT_EQ(port.Ask(kSnapshot).status, 401);
  EXPECT_EQ(port.Ask(kSnapshot, "Bearer wrong").status, 401);
  EXPECT_EQ(port.Ask(kSnapshot, BasicHeader("query:wrong")).body, "Invalid password");
  EXPECT_THAT(port.lacking, testing::Each(testing::Pair(testing::_, TokenOutcome::kLoginDemanded)));
  EXPECT_EQ(port.Ask(kSnapshot, BasicHeader("backup:b")).status, 403);
  EXPECT_EQ(port.Ask(kSnapshot, BasicHeader("query:q")).status, 200);
  EXPECT_EQ(port.Ask(kSnapshot, "Bearer " + kOps).status, 200);
}

TEST(AdminTokens, ThatAreStrictLetAPasswordInOnlyIfLoginsAreAskedFor) {
  for (const char* setting : {"", "admin_api_login = 'none'\n"}) {
    const net::HttpReply reply = GuardedPort(kOnNetwork + setting + kTokens + kLogins).Ask("/", BasicHeader("query:q"));
    EXPECT_EQ(reply.status, 401);
    EXPECT_EQ(reply.header, kBearerChallenge);
  }
  GuardedPort port("admin_api_login = 'orders'\n" + kTokens + kLogins);
  EXPECT_THAT(port.Ask("/").header, StartsWith(kBearerChallenge + "\r\nWWW-Authenticate: Basic "));
  EXPECT_EQ(port.Ask("/", BasicHeader("query:wrong")).body, "admin token is unaccepted");
  EXPECT_EQ(port.Ask(kSnapshot, BasicHeader("backup:b")).status, 403);
  EXPECT_EQ(port.Ask("/", BasicHeader("backup:b")).status, 200);
  EXPECT_THAT(port.lacking.back(), testing::Pair("unaccepted", TokenOutcome::kLoginAccepted));
}

TEST(AdminTokens, AreAuditedByNameAndNeverByValue) {
  GuardedPort port("admin_api_login = 'all'\n" + kTokens + kLogins);
  const net::HttpRequest request{.method = "POST",
                                 .path = "/v1/ctrl/trigger_transfer_leader",
                                 .query = {{"access_token", kOps}, {"to", "2"}},
                                 .headers = {{"authorization", "Bearer " + kOps}}};
  EXPECT_EQ(port.Send(request).status, 200);
  EXPECT_EQ(port.audit, "ops /v1/ctrl/trigger_transfer_leader to=2\n");
  for (const std::string& header : {"Bearer x" + kOps, BasicHeader(kOps + ":")})
    EXPECT_EQ(port.Ask("/", header).status, 401);
  EXPECT_THAT(port.audit, Not(HasSubstr(kOps)));
}

TEST(AdminTokens, CanBeReplacedWhileTheGateRuns) {
  GuardedPort port(kTokens);
  port.gate.Replace(server::access::Logins(), {std::nullopt, {}}, server::access::AdminTokens({{"next", kMonitoring}}));
  EXPECT_EQ(port.Ask("/", "Bearer " + kOps).status, 401);
  EXPECT_EQ(port.Ask("/", "Bearer " + kMonitoring).body, "next");
}

TEST(AdminTokens, CloseThePortInTheReportOnlyWhenTheyAreStrict) {
  const Config strict = ConfigWith(kOnNetwork + kTokens);
  EXPECT_EQ(DescribeAccess(strict).lines[2], "admin port: holders of a token can send control requests");
  EXPECT_EQ(WhyMemberControlIsRefused(strict), "");
  EXPECT_THAT(SiteOf(strict).admin.flags, HasSubstr("--admin-token-file"));
  EXPECT_FALSE(ServesNetworkWithoutToken(strict));
  const Config lenient = ConfigWith(kOnNetwork + kLenient + kTokens);
  EXPECT_THAT(ToString(DescribeAccess(lenient).warnings.back()), HasSubstr("Set `strict = true` in [admin_auth]"));
  EXPECT_NE(WhyMemberControlIsRefused(lenient), "");
  EXPECT_TRUE(ServesNetworkWithoutToken(lenient));
  EXPECT_TRUE(ServesNetworkWithoutToken(ConfigWith(kOnNetwork)));
  EXPECT_FALSE(ServesNetworkWithoutToken(ConfigWith(kLenient + kTokens)));
}

TEST(AdminTokens, AreComparedBetweenMembersByModeAndNames) {
  const auto options = DescribeAccess(ConfigWith(kLenient + kTokens)).settings.options;
  EXPECT_EQ(options.at("`admin_auth`"), "permissive");
  EXPECT_EQ(options.at("the list of admin tokens"), "[monitoring, ops]");
}

TEST(ControlRoutes, OfUpstreamTakePostAndNoOtherRouteDoes) {
  GuardedPort port("");
  std::vector<std::string_view> posted;
  for (const server::access::Rule& rule : server::access::Rules()) {
    if (rule.port != server::access::Port::kAdmin) continue;
    const std::string path(rule.path);
    if (port.Ask(path.c_str(), {}, "POST").status != 405) posted.push_back(rule.path);
    for (const char* method : {"PUT", "DELETE", "PATCH"}) EXPECT_EQ(port.Ask(path.c_str(), {}, method).status, 405);
  }
  EXPECT_THAT(posted, ElementsAre(kSnapshot, "/v1/ctrl/trigger_transfer_leader", "/v1/features/set"));
}

TEST(ControlRoutes, RefuseAFormThatAnotherSitePosts) {
  const net::HttpRequest form{
      .method = "POST", .path = kSnapshot, .headers = {{"host", "localhost"}, {"origin", "http://other.example"}}};
  EXPECT_EQ(GuardedPort("").Send(form).status, 403);
}

}  // namespace
}  // namespace metasrv::config
