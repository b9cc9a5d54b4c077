#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

// The access policy (docs/SECURITY.md): a pure function of the node's setup, the call and what the caller has proved.
namespace metasrv::server::access {

enum class Port : std::uint8_t { kClient, kRaft, kAdmin };
inline constexpr std::array kPorts{Port::kClient, Port::kRaft, Port::kAdmin};

// "client", "raft" or "admin".
[[nodiscard]] const char* ToString(Port port);

// What a call or a route gives to its caller.
enum class Action : std::uint8_t {
  kProbe,      // nothing that needs protection
  kStatus,     // facts about the cluster, but no keys
  kProfile,    // a CPU profile, which slows the node down
  kKeyNames,   // names of keys, but no values
  kRead,       // keys and values
  kWrite,      // changes of keys, whose replies have values too
  kOrder,      // changes of leadership, membership or features
  kForward,    // reads, writes and membership changes, for tools
  kReplicate,  // the same, for members
};

// One row of the policy's table.
struct Rule {
  Port port;
  std::string_view path;
  Action action;
  bool always_needs_token = false;  // also without a login, as in upstream
  bool is_audited = false;
};

// What the admin port wants a login for.
enum class AdminLogin : std::uint8_t { kNone, kOrders, kAll };

// What the operator has configured.
struct Setup {
  bool has_logins = false;
  bool checks_passwords = false;  // of every login; `grpc_auth.strict = false` admits any password
  AdminLogin admin_login = AdminLogin::kNone;
  bool demands_secret = false;             // `raft_secret_strict`
  bool demands_node_certificates = false;  // the raft port speaks only mutual TLS
  // Every caller that can connect to the admin port can connect to the client port, too.
  bool admin_callers_reach_clients = false;
};

// The roles are a scale, and may be compared: a later one may do more.
enum class Role : std::uint8_t { kNone, kStatusOnly, kReadOnly, kReadWrite };

// What a caller has proved, and how it asks.
struct Proof {
  Role login = Role::kNone;  // by a token on the client port, by a password on the others
  bool has_secret = false;
  bool has_node_certificate = false;
  bool is_head = false;
  bool is_cross_site = false;  // a browser may have sent it on behalf of another site
};

enum class Verdict : std::uint8_t {
  kAllowed,
  kNeedsLogin,
  kNeedsSecret,
  kNeedsNodeCertificate,
  kNeedsClientPort,  // the caller may be unable to connect to the client port
  kStatusOnly,       // the login may only ask for the status
  kReadOnly,         // the login may not write or give orders
  kHead,             // HEAD of an order
  kCrossSite,        // an order that a browser may have sent on behalf of another site
};

// Explains kNeedsClientPort.
inline constexpr const char* kNeedsClientPortText =
    "key names are hidden, because the admin port admits callers that the client port does not: listen on 127.0.0.1 or "
    "on the host of `grpc_api_address`, and set `admin_tls_client_ca` to the file of `grpc_tls_client_ca` if that is "
    "set";

[[nodiscard]] std::span<const Rule> Rules();
// Null when the table has no such row. Nothing without a row may be served.
[[nodiscard]] const Rule* FindRule(Port port, std::string_view path);

[[nodiscard]] Verdict Decide(const Setup& setup, const Rule& rule, const Proof& proof);

}  // namespace metasrv::server::access
