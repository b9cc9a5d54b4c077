#include "server/access/gate.h"

#include <strings.h>

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/escape.h"
#include "common/refusals.h"
#include "common/utf8.h"
#include "net/text.h"
#include "server/access/browser.h"

namespace metasrv::server::access {
namespace {

constexpr const char* kNoToken = "Error auth-token-bin is empty";
// This many leading characters of a token header precede its signature. Only they select the cache slot, because no
// timing may depend on the signature.
constexpr std::size_t kTokenPrefixChars = 40;
constexpr std::string_view kBasicScheme = "Basic ";

const char* SecretProblem(const net::ServerCall& call) {
  return call.head().Find(kSecretHeader) ? "unaccepted" : "missing";
}

bool IsRefusedForRole(Verdict verdict) { return verdict == Verdict::kStatusOnly || verdict == Verdict::kReadOnly; }

std::string RoleText(Verdict verdict, const std::string& user) {
  if (verdict == Verdict::kStatusOnly)
    return "the login " + user + " can only read metrics and status: use one without `status_only`";
  return "the login " + user + " is read-only: use one without `read_only`";
}

// Returns the gRPC status for a refused call. `why_no_login` is empty if the caller attempted no login.
net::Status StatusOf(Verdict verdict, const net::ServerCall& call, const std::string& user, std::string why_no_login) {
  if (IsRefusedForRole(verdict)) return {net::Code::kPermissionDenied, RoleText(verdict, user)};
  if (verdict == Verdict::kNeedsSecret) {
    why_no_login = std::string(kRaftSecretErrorPrefix) + SecretProblem(call) + ": from:" + call.peer();
  } else if (verdict == Verdict::kNeedsNodeCertificate) {
    why_no_login = "the certificate is for client use only; a node's is for server use, too";
  } else if (why_no_login.empty()) {
    why_no_login =
        std::string(kNodeHasLogin) + ", so its raft port wants the raft secret, a node's certificate or a login";
  }
  return {net::Code::kUnauthenticated, std::move(why_no_login)};
}

// Returns the answer to a request that is refused for another reason than its missing credentials.
net::HttpReply ReplyOf(Verdict verdict, const std::string& user, bool takes_post) {
  if (IsRefusedForRole(verdict)) return {403, RoleText(verdict, user)};
  if (verdict == Verdict::kNeedsClientPort) return {403, kNeedsClientPortText};
  if (verdict == Verdict::kNeedsRaftPort) {
    return {403,
            "this port is open to the network, so it changes the voters only for callers that the raft port serves: "
            "call it from the node's machine if the raft port is on 127.0.0.1. Otherwise let `admin_api_address` be on "
            "127.0.0.1, or ask for certificates with `admin_tls_client_ca`, for a login with `admin_api_login`, or for "
            "a token with [admin_auth]"};
  }
  if (verdict == Verdict::kForeignHost) {
    return {
        403,
        "this name is not the node's, so another site may have led your browser here: use the node's IP address, "
        "`raft_advertise_host` or `grpc_api_advertise_host`. With TLS or `admin_api_login = \"all\"` any name works"};
  }
  if (verdict == Verdict::kHead) {
    if (takes_post) return {.status = 405, .body = "this control request needs POST", .header = "Allow: GET, POST"};
    return {.status = 405, .body = "a control request needs GET", .header = "Allow: GET"};
  }
  CHECK(verdict == Verdict::kCrossSite);
  return {403,
          "a browser may have sent this control request for another site: use this node's page, curl or "
          "databend-metactl"};
}

bool IsProbe(std::string_view path) {
  const Rule* const rule = FindRule(Port::kAdmin, path);
  return rule != nullptr && rule->action == Action::kProbe;
}

bool LacksCredentials(Verdict verdict) {
  return verdict == Verdict::kNeedsLogin || verdict == Verdict::kNeedsAdminToken;
}

bool IsBasic(std::string_view authorization) {
  return authorization.size() > kBasicScheme.size() &&
         strncasecmp(authorization.data(), kBasicScheme.data(), kBasicScheme.size()) == 0;
}

const char* TokenProblem(const net::HttpRequest& request) {
  return request.Header(kAuthorizationHeader) ? "unaccepted" : "missing";
}

// Returns the answer 401. `why_no_login` is empty if the caller has sent no credentials.
net::HttpReply Challenge(const Setup& setup, const net::HttpRequest& request, std::string why_no_login) {
  constexpr const char* kBasic = R"(WWW-Authenticate: Basic realm="databend-meta", charset="UTF-8")";
  constexpr const char* kBearer = R"(WWW-Authenticate: Bearer realm="databend-meta-admin")";
  static const std::string kBoth = std::string(kBearer) + "\r\n" + kBasic;
  if (setup.token_check == TokenCheck::kOff) {
    const char* const missing = "this needs a login (`admin_api_login`): use curl -u, or databend-metactl --user";
    return {.status = 401, .body = why_no_login.empty() ? missing : std::move(why_no_login), .header = kBasic};
  }
  const bool is_about_login =
      setup.token_check == TokenCheck::kLenient && IsBasic(request.Header(kAuthorizationHeader).value_or(""));
  return {.status = 401,
          .body = is_about_login ? std::move(why_no_login) : std::string("admin token is ") + TokenProblem(request),
          .header = AcceptsAdminPasswords(setup) ? kBoth.c_str() : kBearer};
}

// Only the parameters of the routes are audited, because another one may hold a token that was put into the URL.
std::string TargetOf(const net::HttpRequest& request) {
  constexpr auto kParameters =
      std::to_array<std::string_view>({"discard_archived", "enable", "feature", "forward", "id", "order", "to"});
  std::string target = request.path;
  for (const auto& [name, value] : request.query) {
    if (std::ranges::contains(kParameters, name)) target.append(" ").append(name).append("=").append(value);
  }
  return target;
}

}  // namespace

Gate::Gate(GateOptions options, const io::Clock& clock, GateObserver& observer)
    : options_(std::move(options)),
      logins_(options_.logins),
      secrets_(options_.own_secret, options_.accepted_secrets),
      admin_tokens_(options_.admin_tokens),
      clock_(clock),
      observer_(observer) {}

void Gate::Replace(Logins logins, RaftSecrets secrets, AdminTokens admin_tokens) {
  if (options_.setup.demands_secret) secrets.KeepPrevious(secrets_);
  secrets_ = std::move(secrets);
  logins_.InheritKeys(std::exchange(logins_, std::move(logins)));
  admin_tokens_ = std::move(admin_tokens);
  known_tokens_ = {};
  EndRevokedCalls();
}

void Gate::DropPreviousSecret() {
  secrets_.DropPrevious();
  EndRevokedCalls();
}

void Gate::EndRevokedCalls() {
  streams_.EndUnless(
      [this](const Digest& credential) { return logins_.Has(credential) || secrets_.Accepts(credential); });
}

void Gate::AddPeerHeaders(std::vector<net::Field>& headers) const {
  if (secrets_.own()) headers.push_back({kSecretHeader, *secrets_.own()});
  if (secrets_.previous()) headers.push_back({kPreviousSecretHeader, *secrets_.previous()});
}

std::expected<std::string, net::Status> Gate::LogIn(std::string_view user, std::string_view password,
                                                    std::string_view address) {
  const Caller caller{user, address};
  const auto identity = logins_.Check(user, password);
  if (!identity) {
    observer_.Refused(caller, "login", identity.error());
    return std::unexpected(net::Status{net::Code::kUnauthenticated, identity.error()});
  }
  if (identity->is_verified) {
    observer_.LoggedIn(caller);
  } else if (options_.setup.has_logins) {
    observer_.PasswordWaived(caller, password.empty() ? "missing" : "incorrect");
  }
  const std::uint64_t cluster = options_.cluster();
  return logins_.IssueToken(*identity, cluster != 0 ? cluster : options_.process_id, clock_.WallNow().value());
}

bool Gate::AdmitsOnlyNodes() const {
  const Rule members_call{Port::kRaft, "", Action::kReplicate};
  return Decide(options_.setup, members_call, {.login = Role::kReadWrite}) != Verdict::kAllowed;
}

// --- Authentication

std::expected<Identity, const char*> Gate::VerifyHeader(std::string_view header, std::uint64_t cluster) const {
  const std::string token = net::DecodeBase64(header).value_or("");
  if (token.empty() || !IsUtf8(token)) return std::unexpected(kNoToken);
  const auto identity = logins_.VerifyToken(token, cluster != 0 ? cluster : options_.process_id);
  return identity || cluster == 0 ? identity : logins_.VerifyToken(token, options_.process_id);
}

Gate::Authentication Gate::AuthenticateToken(const net::ServerCall& call) {
  // A binary header may hold several values, of which the first counts. The base64 padding is removed to keep the cache
  // entry small.
  std::string_view header = call.head().Find(kTokenHeader).value_or("");
  header = header.substr(0, header.find(','));
  header = header.substr(0, header.find_last_not_of('=') + 1);
  const std::uint64_t cluster = options_.cluster();
  KnownToken& known =
      known_tokens_[std::hash<std::string_view>()(header.substr(0, kTokenPrefixChars)) % known_tokens_.size()];
  if (header.empty() || known.cluster != cluster || !EqualInConstantTime(known.header, header)) {
    const auto identity = VerifyHeader(header, cluster);
    if (!identity) return {.why_no_login = identity.error()};
    known = {std::string(header), cluster, *identity};
  }
  if (options_.token_ttl_ms && known.identity.IsOlderThan(*options_.token_ttl_ms, clock_.WallNow().value())) {
    return {.why_no_login = "token verify failed: it has expired (`grpc_api_token_ttl_secs`); log in again"};
  }
  Authentication auth{.proof = {.login = known.identity.role}, .user = std::string(known.identity.user)};
  if (options_.setup.has_logins) auth.credential = known.identity.account;
  return auth;
}

Gate::Authentication Gate::AuthenticatePassword(std::optional<std::string_view> authorization) const {
  if (!authorization) return {};
  const std::string pair =
      IsBasic(*authorization) ? net::DecodeBase64(authorization->substr(kBasicScheme.size())).value_or("") : "";
  const std::size_t colon = pair.find(':');
  if (colon == std::string::npos) return {.why_no_login = "the authorization header is no HTTP Basic login"};
  Authentication auth{.user = pair.substr(0, colon)};
  // A refusal logs the user's name, and no log may have a token.
  if (admin_tokens_.NameOf(auth.user)) return {.why_no_login = "an admin token is no user name: send it as `Bearer`"};
  const auto identity = logins_.Check(auth.user, std::string_view(pair).substr(colon + 1));
  if (identity && identity->is_verified) {
    auth.proof.login = identity->role;
  } else {
    auth.why_no_login = identity ? "Invalid password" : identity.error();
  }
  return auth;
}

Gate::Authentication Gate::AuthenticatePeer(const net::ServerCall& call) const {
  Authentication auth = AuthenticatePassword(call.head().Find(kAuthorizationHeader));
  auth.proof.has_node_certificate = call.has_node_certificate();
  for (const char* header : {kSecretHeader, kPreviousSecretHeader}) {
    const auto secret = call.head().Find(header);
    if (!secret || auth.credential) continue;
    if (const Digest given(*secret); secrets_.Accepts(given)) auth.credential = given;
  }
  auth.proof.has_secret = auth.credential.has_value();
  return auth;
}

Gate::Authentication Gate::AuthenticateAdmin(const net::HttpRequest& request) const {
  const auto header = request.Header(kAuthorizationHeader);
  if (!header || options_.setup.token_check == TokenCheck::kOff) return AuthenticatePassword(header);
  if (auto name = admin_tokens_.NameInHeader(*header))
    return {.proof = {.login = Role::kReadWrite}, .user = *std::move(name), .has_admin_token = true};
  if (IsBasic(*header) && AcceptsAdminPasswords(options_.setup)) return AuthenticatePassword(header);
  return {.why_no_login = "the authorization header has no accepted token"};
}

// --- gRPC

void Gate::Guard(Port port, net::Methods& methods) {
  if (port == Port::kClient) {
    methods.KeepHeader(kTokenHeader);
  } else {
    for (const char* header : {kSecretHeader, kPreviousSecretHeader, kAuthorizationHeader}) methods.KeepHeader(header);
  }
  using CallRef = net::Method::CallRef;
  for (auto& [path, method] : methods.all()) {
    const Rule* const rule = FindRule(port, path);
    CHECK(rule != nullptr);
    if (method.open) {
      method.open = [this, rule, open = std::move(method.open)](const CallRef& call) {
        if (Admit(*rule, call, 0)) open(call);
      };
    } else {
      method.answer = [this, rule, answer = std::move(method.answer)](const CallRef& call, std::string_view request) {
        if (Admit(*rule, call, request.size())) answer(call, request);
      };
    }
  }
}

bool Gate::Admit(const Rule& rule, const net::Method::CallRef& shared_call, std::size_t request_bytes) {
  net::ServerCall& call = *shared_call;
  if (!call.has_tls()) observer_.PlainTextRequest(rule.port);
  const bool is_raft = rule.port == Port::kRaft;
  Authentication auth = is_raft ? AuthenticatePeer(call) : AuthenticateToken(call);
  const Caller caller{auth.user, call.peer()};
  const Verdict verdict = Decide(options_.setup, rule, auth.proof);
  if (verdict == Verdict::kAllowed) {
    const bool lacks_secret = is_raft && !auth.proof.has_secret && secrets_.has_accepted_list();
    if (lacks_secret) observer_.SecretWaived(caller, SecretProblem(call));
    if (rule.is_audited) observer_.Audit(caller, rule.path);
    if (rule.is_long_lived && auth.credential) streams_.Add(shared_call, *auth.credential);
    admitted_user_ = auth.proof.login == Role::kNone ? std::string() : std::move(auth.user);
    return true;
  }
  const net::Status status = StatusOf(verdict, call, auth.user, std::move(auth.why_no_login));
  if (is_raft && status.code == net::Code::kUnauthenticated) observer_.SecretRefused(SecretProblem(call));
  observer_.Refused(caller, rule.path, status.text);
  observer_.CallRefused(request_bytes);
  call.Refuse(status);
  return false;
}

// --- HTTP

net::HttpHandler Gate::Guard(net::HttpHandler handler) {
  return [this, handler = std::move(handler)](net::HttpRequest request, net::HttpAnswer answer) {
    const Rule* const rule = FindRule(Port::kAdmin, request.path);
    const bool is_routed = rule != nullptr && rule->Takes(request.method);
    if (auto refusal = Refusal(is_routed ? rule : nullptr, request)) return answer(*std::move(refusal));
    if (rule == nullptr) return answer({404, "not found"});
    if (!is_routed) return answer({405, "method not allowed"});
    handler(std::move(request), std::move(answer));
  };
}

net::HttpHandler Gate::GuardWithoutRoutes(net::HttpHandler handler) {
  return [this, handler = std::move(handler)](net::HttpRequest request, net::HttpAnswer answer) {
    if (auto refusal = Refusal(nullptr, request)) return answer(*std::move(refusal));
    handler(std::move(request), std::move(answer));
  };
}

net::HttpHandler Gate::CountPlainText(net::HttpHandler handler) {
  return [this, handler = std::move(handler)](net::HttpRequest request, net::HttpAnswer answer) {
    if (!request.has_tls) observer_.PlainTextRequest(Port::kAdmin);
    handler(std::move(request), std::move(answer));
  };
}

void Gate::ReportAdminToken(const net::HttpRequest& request, const Authentication& auth, Verdict verdict) {
  if (options_.setup.token_check == TokenCheck::kOff) return;
  if (auth.has_admin_token) return observer_.AdminTokenAccepted(auth.user);
  const bool is_strict = options_.setup.token_check == TokenCheck::kStrict;
  const TokenOutcome if_refused = is_strict ? TokenOutcome::kRefused : TokenOutcome::kLoginDemanded;
  const TokenOutcome if_passed = is_strict ? TokenOutcome::kLoginAccepted : TokenOutcome::kWaived;
  observer_.AdminTokenLacking({auth.user, request.peer}, request.path, TokenProblem(request),
                              LacksCredentials(verdict) ? if_refused : if_passed);
}

std::optional<net::HttpReply> Gate::Refusal(const Rule* rule, const net::HttpRequest& request) {
  const bool is_probe = IsProbe(request.path);
  Authentication auth = is_probe ? Authentication() : AuthenticateAdmin(request);
  auth.proof.is_head = request.method == "HEAD";
  auth.proof.is_cross_site = MayBeCrossSite(request);
  auth.proof.has_foreign_host = HasForeignHost(request, options_.own_names);
  auth.proof.reaches_raft_port = options_.raft_addresses.Admits(request.local_address);
  Verdict verdict = Verdict::kAllowed;
  if (!is_probe) {
    verdict =
        rule != nullptr ? Decide(options_.setup, *rule, auth.proof) : DecideBeforeRouting(options_.setup, auth.proof);
    ReportAdminToken(request, auth, verdict);
  }
  if (verdict == Verdict::kAllowed) {
    if (auth.proof.login == Role::kNone) auth.user.clear();  // the name is not authenticated
    if (rule != nullptr && rule->is_audited) observer_.Audit({auth.user, request.peer}, TargetOf(request));
    admitted_role_ = auth.proof.login;
    admitted_user_ = std::move(auth.user);
    admitted_by_token_ = auth.has_admin_token;
    return std::nullopt;
  }
  const Caller caller{auth.user, request.peer};
  if (!LacksCredentials(verdict)) {
    net::HttpReply reply = ReplyOf(verdict, auth.user, rule != nullptr && rule->prefers_post);
    observer_.Refused(caller, request.path, reply.body);
    return reply;
  }
  // The reason may quote the caller's user name, and curl prints the body on a terminal.
  std::string reason = EscapeControls(auth.why_no_login, LineFeeds::kEscaped);
  std::ranges::replace(reason, '\t', ' ');
  // HTTP clients send their login only after a 401 challenge, so the challenge is not reported as a refusal.
  if (!reason.empty()) observer_.Refused(caller, request.path, reason);
  return Challenge(options_.setup, request, std::move(reason));
}

}  // namespace metasrv::server::access
