#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/access.h"

namespace metasrv::client {

// The contents of a context file, which lets databend-metactl reach one cluster and its archive without flags
// (metactl.md §1.4). An empty member is not set.
struct Context {
  std::string file = {};           // the path of the context file
  std::string endpoints = {};      // gRPC addresses, separated by commas
  std::string admin_address = {};  // for a single endpoint; if empty, the nodes report their admin addresses
  Access access = {};
  std::string password_file = {};           // read only by commands that log in
  std::optional<Access> admin_access = {};  // set if the admin port needs other settings than `access`
  std::string admin_token_file = {};        // as AccessFlags::admin_token_file
  std::string admin_tls_ca = {};            // as AccessFlags::admin_tls_ca
  std::string admin_tls_domain = {};        // as AccessFlags::admin_tls_domain
  std::string archive = {};                 // the URL of the backup archive
  bool is_archive_from_file = true;         // false if `archive` comes from METACTL_ARCHIVE
  std::vector<std::string> key_files = {};  // the files with the archive's encryption keys
};

}  // namespace metasrv::client
