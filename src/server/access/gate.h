#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/clock.h"
#include "net/http1_session.h"
#include "net/methods.h"
#include "net/server_call.h"
#include "server/access/logins.h"
#include "server/access/policy.h"

namespace metasrv::server::access {

inline constexpr const char* kTokenHeader = "auth-token-bin";
inline constexpr const char* kSecretHeader = "x-databend-meta-raft-secret";
inline constexpr const char* kAuthorizationHeader = "authorization";

// For the audit trail. The views are valid during the call that gets them.
struct Caller {
  std::string_view user;  // as claimed; empty: none
  std::string_view address;
};

// Hears what the gate decides, for metrics and the audit trail. Called on the node's loop.
class GateObserver {
 public:
  virtual ~GateObserver() = default;
  virtual void LoggedIn(const Caller& /*caller*/) {}
  // A lenient login was admitted. `reason`: the password is "missing" or "incorrect".
  virtual void PasswordWaived(const Caller& /*caller*/, const char* /*reason*/) {}
  // `reason`: the raft secret is "missing" or "unaccepted".
  virtual void SecretWaived(const Caller& /*caller*/, const char* /*reason*/) {}
  virtual void SecretRefused(const char* /*reason*/) {}
  // `what`: "login", or the path of a call or a route.
  virtual void Refused(const Caller& /*caller*/, std::string_view /*what*/, std::string_view /*why*/) {}
  // A gRPC call ended at the gate.
  virtual void CallRefused(std::size_t /*request_bytes*/) {}
  virtual void Audit(const Caller& /*caller*/, std::string_view /*what*/) {}
  // A request without TLS has arrived, whether or not it is admitted.
  virtual void PlainTextRequest(Port /*port*/) {}
};

struct GateOptions {
  Setup setup = {};
  std::vector<Login> logins = {};
  std::optional<std::uint64_t> token_ttl_ms = {};
  std::vector<std::string> accepted_secrets = {};
  std::optional<std::string> own_secret = {};  // proves a node, too, unless secrets to accept are listed
  // The id of the node's cluster, which is the scope of its tokens; 0: the node has none yet.
  std::function<std::uint64_t()> cluster = [] { return 0; };
  std::uint64_t process_id = 0;  // a random number: the scope of tokens that are issued without a cluster
};

// Stands in front of every handler: finds what a caller has proved, and asks the policy. A stream is checked once, when
// it opens. Lives on the node's loop.
class Gate {
 public:
  // `clock` and `observer` outlive the gate, and the gate outlives what it guards.
  Gate(GateOptions options, const io::Clock& clock, GateObserver& observer);
  Gate(const Gate&) = delete;
  Gate& operator=(const Gate&) = delete;

  // Puts the gate in front of all of `methods`. Requires: each has a rule, and none is added later.
  void Guard(Port port, net::Methods& methods);
  // The same for the admin port. A path without a rule is not found.
  [[nodiscard]] net::HttpHandler Guard(net::HttpHandler handler);
  // Reports each request without TLS as one to the admin port, probes included, and passes it on to `handler`.
  [[nodiscard]] net::HttpHandler CountPlainText(net::HttpHandler handler);

  // The token for a handshake from `address`.
  [[nodiscard]] std::expected<std::string, net::Status> LogIn(std::string_view user, std::string_view password,
                                                              std::string_view address);

  // As in Logins. Empty unless only nodes can make the members' calls to the raft port, which return the digests.
  [[nodiscard]] std::map<std::string, std::string> PasswordDigestsForPeers() const;

  // The login that the call whose method is running has proved; empty: none.
  [[nodiscard]] const std::string& admitted_user() const { return admitted_user_; }
  // The role that the HTTP request whose handler is running has proved.
  [[nodiscard]] Role admitted_role() const { return admitted_role_; }
  // For what only a handler can recognise, such as a change of the membership.
  void Audit(const net::ServerCall& call, std::string_view user, std::string_view what) {
    observer_.Audit({user, call.peer()}, what);
  }

 private:
  // What a request brings.
  struct Evidence {
    Proof proof = {};
    std::string user = {};
    std::string why_no_login = {};  // empty: none was tried
  };

  // A token header whose signature was right. Checking it again would cost a tenth of a read.
  struct KnownToken {
    std::string header;
    std::uint64_t cluster = 0;
    Identity identity;
  };

  // False: the call was refused and has ended.
  [[nodiscard]] bool Admit(const Rule& rule, net::ServerCall& call, std::size_t request_bytes);
  [[nodiscard]] Evidence OfToken(const net::ServerCall& call);
  [[nodiscard]] std::expected<Identity, const char*> VerifyHeader(std::string_view header, std::uint64_t cluster) const;
  [[nodiscard]] Evidence OfPeer(const net::ServerCall& call) const;
  [[nodiscard]] Evidence OfPassword(std::optional<std::string_view> authorization) const;
  [[nodiscard]] std::optional<net::HttpReply> Refusal(const Rule& rule, const net::HttpRequest& request);

  const GateOptions options_;
  const Logins logins_;
  std::vector<Digest> secrets_;
  std::array<KnownToken, 256> known_tokens_;  // a direct-mapped cache
  std::string admitted_user_;
  Role admitted_role_ = Role::kNone;
  const io::Clock& clock_;
  GateObserver& observer_;
};

}  // namespace metasrv::server::access
