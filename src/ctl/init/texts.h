#pragma once

#include <set>
#include <string>
#include <vector>

#include "ctl/init/adoption.h"
#include "ctl/init/node_config.h"

// The report of each action of `init`: what it did, the resulting members, and the next steps. No printed step names a
// data directory or a node id, and no step replaces the configuration on a machine.
namespace metasrv::ctl {

[[nodiscard]] std::string CreationText(const std::vector<NodeConfig>& members, const std::string& directory);
// `files_to_supply` are the files that the new members' configurations name and their folders lack.
[[nodiscard]] std::string ExtensionText(const std::vector<NodeConfig>& members, const std::vector<NodeConfig>& added,
                                        const std::set<std::string>& files_to_supply, const std::string& directory);
[[nodiscard]] std::string AdoptionText(const Adoption& adoption, const std::string& directory);
[[nodiscard]] std::string RemovalText(const std::vector<NodeConfig>& members, const NodeConfig& removed,
                                      const std::string& directory);
[[nodiscard]] std::string RenewalText(const std::vector<NodeConfig>& members, const std::string& directory);
[[nodiscard]] std::string NewSecretText(const std::vector<NodeConfig>& members, const std::string& directory,
                                        const std::string& name);
[[nodiscard]] std::string NewAuthorityText(const std::vector<NodeConfig>& members, const std::string& directory);

}  // namespace metasrv::ctl
