#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/access.h"

namespace metasrv::client {

// How the tool reaches one cluster and its archive without flags (metactl.md §1.4). Empty members say nothing.
struct Context {
  std::string endpoints = {};      // gRPC addresses, separated by commas
  std::string admin_address = {};  // of the only endpoint; empty: the nodes tell theirs
  Access access = {};
  std::optional<Access> admin_access = {};  // if the admin port needs another one
  std::string archive = {};
  std::vector<std::string> key_files = {};
};

}  // namespace metasrv::client
