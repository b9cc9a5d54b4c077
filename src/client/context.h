#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/access.h"

namespace metasrv::client {

// How the tool reaches one cluster and its archive without flags (metactl.md §1.4). Empty members say nothing.
struct Context {
  std::string file = {};           // from which it was read
  std::string endpoints = {};      // gRPC addresses, separated by commas
  std::string admin_address = {};  // of the only endpoint; empty: the nodes tell theirs
  Access access = {};
  std::string password_file = {};           // is read only by a command that logs in
  std::optional<Access> admin_access = {};  // if the admin port needs another one
  std::string archive = {};
  bool is_archive_from_file = true;  // false: METACTL_ARCHIVE names it
  std::vector<std::string> key_files = {};
};

}  // namespace metasrv::client
