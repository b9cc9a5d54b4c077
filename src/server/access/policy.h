#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

// The access policy (docs/SECURITY.md): a pure function of the node's configuration, the call and the caller's verified
// credentials.
namespace metasrv::server::access {

enum class Port : std::uint8_t { kClient, kRaft, kAdmin };
inline constexpr std::array kPorts{Port::kClient, Port::kRaft, Port::kAdmin};

// Returns "client", "raft" or "admin".
[[nodiscard]] const char* ToString(Port port);

// What a gRPC call or an HTTP route lets its caller read or do.
enum class Action : std::uint8_t {
  kProbe,         // nothing that needs protection
  kStatus,        // facts about the cluster, but no keys
  kProfile,       // a CPU profile, which slows the node down
  kKeyNames,      // names of keys, but no values
  kRead,          // keys and values
  kWrite,         // writes of keys, whose replies also contain values
  kControl,       // control requests: changes of leadership or features, snapshots and backups
  kChangeVoters,  // control requests that change which directories vote; upstream's admin port has none
  kForward,       // reads, writes and membership changes, for tools
  kReplicate,     // reads, writes and membership changes, for other members
};

// One row of the policy's table.
struct Rule {
  Port port;
  std::string_view path;
  Action action;
  // The client port serves the call without the handshake's token while no login is configured.
  bool is_open_without_logins = false;
  bool is_audited = false;
  bool is_long_lived = false;  // the call ends when its login or secret is changed
  bool prefers_post = false;   // the route takes POST, and GET is deprecated there

  // Returns whether a route of the admin port takes the HTTP `method`.
  [[nodiscard]] bool Takes(std::string_view method) const {
    return method == "GET" || method == "HEAD" || (prefers_post && method == "POST");
  }
};

// Which requests to the admin port need a login (`admin_api_login`).
enum class AdminLogin : std::uint8_t { kNone, kControlRequests, kAll };

// What the admin port does with a request that has no accepted bearer token ([admin_auth]).
enum class TokenCheck : std::uint8_t {
  kOff,      // no token is configured, and nothing is counted
  kLenient,  // the request is counted, and its login decides
  kStrict,   // the request is refused, unless it has a login that AcceptsAdminPasswords allows
};

// The parts of a node's configuration on which the policy depends.
struct Setup {
  bool has_logins = false;
  bool checks_passwords = false;  // true for every login; `grpc_auth.strict = false` admits any password
  AdminLogin admin_login = AdminLogin::kNone;
  bool demands_secret = false;             // see `raft_secret_strict`
  bool demands_node_certificates = false;  // the raft port accepts only mutual TLS
  // Every caller that can connect to the admin port can connect to the client port, too.
  bool admin_callers_reach_clients = false;
  // The admin port listens only on loopback, or demands a certificate.
  bool is_admin_port_private = false;
  TokenCheck token_check = TokenCheck::kOff;

  friend bool operator==(const Setup&, const Setup&) = default;
};

// The roles are ordered and may be compared: a later role has more permissions.
enum class Role : std::uint8_t { kNone, kStatusOnly, kReadOnly, kReadWrite };

// A caller's verified credentials, and the properties of its request that matter to the policy.
struct Proof {
  // The role comes from the handshake's token on the client port, and from a password on the other ports. An admin
  // token counts as a read-write login.
  Role login = Role::kNone;
  bool has_secret = false;  // the caller sent an accepted raft secret
  bool has_node_certificate = false;
  bool is_head = false;            // the HTTP method is HEAD
  bool is_cross_site = false;      // a browser may have sent the request on behalf of another site
  bool has_foreign_host = false;   // a browser has sent the request to a name that is not this node's
  bool reaches_raft_port = false;  // the raft port listens where the caller has reached this machine
};

// The policy's decision: either the request is allowed, or the reason why it is refused.
enum class Verdict : std::uint8_t {
  kAllowed,
  kNeedsLogin,
  kNeedsAdminToken,
  kNeedsSecret,
  kNeedsNodeCertificate,
  kNeedsClientPort,  // the caller asks for key names, but may have no access to the client port
  kNeedsRaftPort,    // the caller asks to change the voters, but the raft port would not serve it
  kStatusOnly,       // the login may only ask for the status
  kReadOnly,         // the login may not write or send control requests
  kHead,             // a control request uses the method HEAD
  kCrossSite,        // a browser may have sent the control request on behalf of another site
  kForeignHost,      // another site's name may lead the browser to this node (DNS rebinding)
};

// The error message for Verdict::kNeedsClientPort.
inline constexpr const char* kNeedsClientPortText =
    "key names are hidden, because the admin port admits callers that the client port does not: listen on 127.0.0.1 or "
    "on the host of `grpc_api_address`, and set `admin_tls_client_ca` to the file of `grpc_tls_client_ca` if that is "
    "set";

[[nodiscard]] std::span<const Rule> Rules();
// Returns null if the table has no rule for `path` on `port`. A call without a rule must not be served.
[[nodiscard]] const Rule* FindRule(Port port, std::string_view path);

// Returns whether an HTTP Basic login proves anything on the admin port. Strict tokens keep the clients' passwords out
// of that port, unless the operator has asked for logins there.
[[nodiscard]] bool AcceptsAdminPasswords(const Setup& setup);

[[nodiscard]] Verdict Decide(const Setup& setup, const Rule& rule, const Proof& proof);
// The part of Decide that holds for every request to the admin port but the probes, even for one that has no route.
[[nodiscard]] Verdict DecideBeforeRouting(const Setup& setup, const Proof& proof);

}  // namespace metasrv::server::access
