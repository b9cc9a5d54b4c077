#pragma once

#include <expected>
#include <set>
#include <string>
#include <vector>

#include "ctl/init/cluster_folder.h"

namespace metasrv::ctl {

// The folder with the files of each round of securing. They are derived from the members as they were adopted.
inline constexpr const char* kRoundsFolder = "rounds";

struct AdoptionRequest {
  std::vector<std::string> config_files;
  std::string backup_url = {};                     // as the nodes use it; empty: add no archive
  std::optional<std::string> s3_credentials = {};  // the content of their file
};

struct Adoption {
  std::vector<NodeConfig> members;
  bool is_secured = false;                       // no round changes a member
  bool has_archive = false;                      // at the latest after round 1
  std::set<std::string> files_left_behind = {};  // on the machines, outside /etc/databend
  std::set<std::string> missing_for_context = {};
};

// Makes the folder mirror the members whose files are given, and writes the rounds that secure them. A file that a
// configuration names below /etc/databend is expected beside that configuration. A repeated adoption keeps the CA, the
// secrets that the members do not have yet, and the members that are not named.
[[nodiscard]] std::expected<Adoption, std::string> Adopt(const AdoptionRequest& request, const ClusterFolder& folder,
                                                         const Terminal& terminal);

}  // namespace metasrv::ctl
