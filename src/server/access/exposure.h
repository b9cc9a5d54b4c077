#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "server/access/policy.h"
#include "server/access/settings.h"

// States what the policy leaves open. It asks the policy itself, so that the report cannot differ from the behaviour.
namespace metasrv::server::access {

enum class Tls : std::uint8_t { kOff, kOptional, kRequired };

// Which callers can connect to a port, before the policy is asked.
struct Reach {
  bool is_loopback = false;
  bool needs_certificate = false;  // its TLS handshake refuses callers without one
  Tls tls = Tls::kOff;
};

struct Warning {
  std::string text;
  std::string remedy;
  bool is_fault = false;  // not a setting that the operator may have chosen
};

// On one line.
[[nodiscard]] inline std::string ToString(const Warning& warning) { return warning.text + ". " + warning.remedy; }

struct Exposure {
  const char* port;     // "client", "raft" or "admin"
  const char* ability;  // "read", "write" or "order"
  bool is_open;         // to a caller without credentials
};

struct Report {
  // For each port, the callers that can read keys, write keys and send control requests. Then the TLS of all ports.
  std::vector<std::string> lines;
  std::vector<Exposure> exposures;
  // Of ports that are open to the network, or that give away keys although a login is configured.
  std::vector<Warning> warnings;
  Settings settings = {};  // for the comparison between members
};

// `reach`: in the order of Port.
[[nodiscard]] Report Describe(const Setup& setup, const std::array<Reach, 3>& reach);

}  // namespace metasrv::server::access
