#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "server/access/login.h"
#include "server/access/policy.h"

namespace metasrv::server::access {

struct Reach;

// The access settings that all members must share. Names and values are part of the peer protocol.
struct Settings {
  std::map<std::string, std::string> options = {};  // by name; empty: the member reports no settings
  std::map<std::string, std::string> roles = {};    // by user
  // By user. A digest lets its holder try passwords offline, so only nodes may get one.
  std::map<std::string, std::string> password_digests = {};
};

// Leaves the digests empty. `reach`: in the order of Port.
[[nodiscard]] Settings SettingsOf(const Setup& setup, const std::array<Reach, 3>& reach,
                                  const std::vector<Login>& logins);

}  // namespace metasrv::server::access
