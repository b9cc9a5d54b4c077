#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "server/access/policy.h"
#include "server/access/settings.h"

// Describes to the operator what the access policy leaves open. The description is computed from the policy itself, so
// it cannot differ from the behaviour.
namespace metasrv::server::access {

enum class Tls : std::uint8_t { kOff, kOptional, kRequired };

// Which callers can connect to a port, before the policy is asked.
struct Reach {
  bool is_loopback = false;
  bool needs_certificate = false;  // the TLS handshake requires a client certificate
  Tls tls = Tls::kOff;
};

// A warning for the operator, with advice on what to do.
struct Warning {
  std::string text;
  std::string remedy;
  bool is_fault = false;  // a malfunction, as opposed to a setting that the operator may have chosen
};

// Returns the warning and its remedy on one line.
[[nodiscard]] inline std::string ToString(const Warning& warning) { return warning.text + ". " + warning.remedy; }

// Says whether one kind of access through one port is open to unauthenticated callers.
struct Exposure {
  Port port;
  const char* ability;  // "read", "write" or "order"
  bool is_open;         // a caller without credentials has this ability
};

// A node's access control, as the log, the status and the cluster page show it.
struct Report {
  // One line for each port says who can read keys, write keys and send control requests. A last line describes the TLS
  // mode of all ports.
  std::vector<std::string> lines;
  std::vector<Exposure> exposures;
  // Warnings about ports that are open to the network, or that expose keys although a login is configured.
  std::vector<Warning> warnings;
  Settings settings = {};  // the settings that are compared between members
};

// Builds the report. `reach` is indexed by Port.
[[nodiscard]] Report Describe(const Setup& setup, const std::array<Reach, 3>& reach);

}  // namespace metasrv::server::access
