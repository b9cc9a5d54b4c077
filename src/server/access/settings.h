#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "server/access/admin_tokens.h"
#include "server/access/login.h"
#include "server/access/policy.h"

namespace metasrv::server::access {

struct Reach;

// The access settings that must be the same on all members. Their names and values are part of the peer protocol.
struct Settings {
  std::map<std::string, std::string> options = {};  // setting name to value; empty if the member reports none
  std::map<std::string, std::string> roles = {};    // user name to role
};

// Returns this node's settings. `reach` is indexed by Port.
[[nodiscard]] Settings SettingsOf(const Setup& setup, const std::array<Reach, 3>& reach,
                                  const std::vector<Login>& logins, const std::vector<AdminToken>& tokens = {});

}  // namespace metasrv::server::access
