#pragma once

#include <expected>
#include <set>
#include <string>
#include <vector>

#include "ctl/init/cluster_folder.h"

namespace metasrv::ctl {

// The subfolder with the configuration files for each round of securing a running cluster (see securing.h). They are
// derived from the members' configurations at the time of the adoption.
inline constexpr const char* kRoundsFolder = "rounds";

// The input of `init --adopt`, which brings a running cluster under the management of `init`.
struct AdoptionRequest {
  std::vector<std::string> config_files;
  std::string backup_url = {};                     // in the form that the nodes use; empty adds no archive
  std::optional<std::string> s3_credentials = {};  // the content of the --s3-credentials file
};

// The result of `init --adopt`, for the report to the operator.
struct Adoption {
  std::vector<NodeConfig> members;
  bool has_archive = false;                        // the cluster has an archive, or gets one in round 1
  std::set<std::string> unsecured_settings = {};   // the keys that the rounds would change
  std::set<std::string> files_outside_etc = {};    // files that the members use outside /etc/databend; not copied
  std::set<std::string> missing_for_context = {};  // files that the context names and the folder lacks
};

// Copies the members whose configuration files are given into `folder`, and writes the rounds that secure them. A file
// that a configuration names below /etc/databend is expected beside that configuration. A repeated adoption keeps the
// CA, the secrets that the members do not have yet, and the members that are not named.
[[nodiscard]] std::expected<Adoption, std::string> Adopt(const AdoptionRequest& request, const ClusterFolder& folder,
                                                         const Terminal& terminal);

}  // namespace metasrv::ctl
