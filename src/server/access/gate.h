#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/clock.h"
#include "net/http1_session.h"
#include "net/methods.h"
#include "net/server_call.h"
#include "server/access/admin_tokens.h"
#include "server/access/listen_addresses.h"
#include "server/access/logins.h"
#include "server/access/open_streams.h"
#include "server/access/policy.h"
#include "server/access/raft_secrets.h"

namespace metasrv::server::access {

inline constexpr const char* kTokenHeader = "auth-token-bin";
inline constexpr const char* kSecretHeader = "x-databend-meta-raft-secret";
inline constexpr const char* kPreviousSecretHeader = "x-databend-meta-previous-raft-secret";
inline constexpr const char* kAuthorizationHeader = "authorization";

// Identifies a caller in the audit trail. The views are valid only during the function call that receives them.
struct Caller {
  std::string_view user;  // the name that the caller claims; empty if it gave none
  std::string_view address;
};

// What the gate has done with a request to the admin port that has no accepted token.
enum class TokenOutcome : std::uint8_t {
  kWaived,         // admitted, because `admin_auth.strict` is off
  kRefused,        // answered with 401, because `admin_auth.strict` is on
  kLoginAccepted,  // admitted by its login, although `admin_auth.strict` is on
  kLoginDemanded,  // answered with 401 for want of a login, although `admin_auth.strict` is off
};

// Receives the gate's decisions, for metrics and the audit trail. Called on the node's loop.
class GateObserver {
 public:
  virtual ~GateObserver() = default;
  virtual void LoggedIn(const Caller& /*caller*/) {}
  // A login was admitted without the right password, because `grpc_auth.strict` is off. `reason` is "missing" or
  // "incorrect".
  virtual void PasswordWaived(const Caller& /*caller*/, const char* /*reason*/) {}
  // A call to the raft port was admitted without a valid raft secret. `reason` is "missing" or "unaccepted".
  virtual void SecretWaived(const Caller& /*caller*/, const char* /*reason*/) {}
  virtual void SecretRefused(const char* /*reason*/) {}
  // While admin tokens are configured, each request but a probe causes one of these two calls. `reason` is "missing"
  // or "unaccepted".
  virtual void AdminTokenAccepted(const std::string& /*name*/) {}
  virtual void AdminTokenLacking(const Caller& /*caller*/, std::string_view /*path*/, const char* /*reason*/,
                                 TokenOutcome /*outcome*/) {}
  // A request was refused. `what` is "login", or the path of a gRPC call or an HTTP route.
  virtual void Refused(const Caller& /*caller*/, std::string_view /*what*/, std::string_view /*why*/) {}
  // A gRPC call was refused before it reached its handler.
  virtual void CallRefused(std::size_t /*request_bytes*/) {}
  virtual void Audit(const Caller& /*caller*/, std::string_view /*what*/) {}
  // A request without TLS has arrived, whether or not it is admitted.
  virtual void PlainTextRequest(Port /*port*/) {}
};

struct GateOptions {
  Setup setup = {};
  std::vector<Login> logins = {};
  std::optional<std::uint64_t> token_ttl_ms = {};
  std::vector<AdminToken> admin_tokens = {};
  std::vector<std::string> accepted_secrets = {};
  std::optional<std::string> own_secret = {};  // also authenticates a peer if `accepted_secrets` is empty
  ListenAddresses raft_addresses = {};
  std::vector<std::string> own_names = {};  // the host names under which a browser may reach the admin port
  // Returns the id of the node's cluster, or 0 if it has none yet. Tokens are valid only within this cluster.
  std::function<std::uint64_t()> cluster = [] { return 0; };
  std::uint64_t process_id = 0;  // a random number that replaces the cluster id in tokens while there is none
};

// Authenticates the caller and applies the access policy before every gRPC and HTTP handler. A stream is checked when
// it opens, and when the credentials are replaced. Lives on the node's loop.
class Gate {
 public:
  // `clock` and `observer` outlive the gate, and the gate outlives what it guards.
  Gate(GateOptions options, const io::Clock& clock, GateObserver& observer);
  Gate(const Gate&) = delete;
  Gate& operator=(const Gate&) = delete;

  // Wraps every method of `methods` in the access check. Requires: each method has a rule, and no method is added
  // later.
  void Guard(Port port, net::Methods& methods);
  // Wraps a handler of the admin port in the access check. A path without a rule is answered with 404.
  [[nodiscard]] net::HttpHandler Guard(net::HttpHandler handler);
  // Wraps a handler that routes nothing, such as that of a node that starts, in the check of admin tokens alone.
  [[nodiscard]] net::HttpHandler GuardWithoutRoutes(net::HttpHandler handler);
  // Wraps `handler` so that each request without TLS, including health probes, is counted for the admin port.
  [[nodiscard]] net::HttpHandler CountPlainText(net::HttpHandler handler);

  // Checks the credentials of a handshake from `address`, and returns a token.
  [[nodiscard]] std::expected<std::string, net::Status> LogIn(std::string_view user, std::string_view password,
                                                              std::string_view address);

  // Switches to other credentials, and ends the long-lived calls that they would not admit.
  void Replace(Logins logins, RaftSecrets secrets, AdminTokens admin_tokens);
  void DropPreviousSecret();
  [[nodiscard]] const Logins& logins() const { return logins_; }
  [[nodiscard]] const RaftSecrets& secrets() const { return secrets_; }
  // Appends the headers with which this node authenticates at its peers. They are valid until the next change.
  void AddPeerHeaders(std::vector<net::Field>& headers) const;
  // Returns whether only nodes may make the peer calls, so that their answers may have digests of credentials.
  [[nodiscard]] bool AdmitsOnlyNodes() const;

  // Returns the authenticated user of the call or request whose handler is running. It is empty if there is none.
  [[nodiscard]] const std::string& admitted_user() const { return admitted_user_; }
  // Returns the authenticated role of the HTTP request whose handler is running.
  [[nodiscard]] Role admitted_role() const { return admitted_role_; }
  // Returns whether the HTTP request whose handler is running has an admin token. `admitted_user` is then its name.
  [[nodiscard]] bool admitted_by_token() const { return admitted_by_token_; }
  // Adds to the audit trail an action that only a handler can recognise, such as a membership change.
  void Audit(const net::ServerCall& call, std::string_view user, std::string_view what) {
    observer_.Audit({user, call.peer()}, what);
  }

 private:
  // The result of authenticating one request.
  struct Authentication {
    Proof proof = {};
    std::string user = {};
    std::string why_no_login = {};          // why the login failed; empty if it succeeded or was not attempted
    std::optional<Digest> credential = {};  // the account of a token, or the accepted raft secret
    bool has_admin_token = false;
  };

  // A cached token header whose signature has been verified. Verifying it again would add a tenth to the cost of a
  // read.
  struct KnownToken {
    std::string header;
    std::uint64_t cluster = 0;
    Identity identity;
  };

  // Returns false if the call is refused, in which case it has been ended.
  [[nodiscard]] bool Admit(const Rule& rule, const net::Method::CallRef& shared_call, std::size_t request_bytes);
  void EndRevokedCalls();
  [[nodiscard]] Authentication AuthenticateToken(const net::ServerCall& call);
  [[nodiscard]] std::expected<Identity, const char*> VerifyHeader(std::string_view header, std::uint64_t cluster) const;
  [[nodiscard]] Authentication AuthenticatePeer(const net::ServerCall& call) const;
  [[nodiscard]] Authentication AuthenticatePassword(std::optional<std::string_view> authorization) const;
  [[nodiscard]] Authentication AuthenticateAdmin(const net::HttpRequest& request) const;
  void ReportAdminToken(const net::HttpRequest& request, const Authentication& auth, Verdict verdict);
  // Returns the error reply if the policy refuses `request`, and nullopt if the request is admitted. `rule` is null for
  // a request that reaches no route.
  [[nodiscard]] std::optional<net::HttpReply> Refusal(const Rule* rule, const net::HttpRequest& request);

  const GateOptions options_;
  Logins logins_;
  RaftSecrets secrets_;
  AdminTokens admin_tokens_;
  OpenStreams streams_;
  std::array<KnownToken, 256> known_tokens_;  // a direct-mapped cache
  std::string admitted_user_;
  Role admitted_role_ = Role::kNone;
  bool admitted_by_token_ = false;
  const io::Clock& clock_;
  GateObserver& observer_;
};

}  // namespace metasrv::server::access
