#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

// The configuration files that `init` writes, and the steps that it prints.
namespace metasrv::ctl {

struct ClusterPlan {
  std::string name = {};
  std::string backup_url = {};                      // empty: no archive
  std::map<std::uint64_t, std::string> hosts = {};  // by node id
};

// `may_bootstrap`: the node is one of the first ones.
[[nodiscard]] std::string NodeConfigText(const ClusterPlan& plan, std::uint64_t id, bool may_bootstrap);
[[nodiscard]] std::string ContextText(const ClusterPlan& plan);
[[nodiscard]] std::string QueryConfigText(const ClusterPlan& plan, const std::string& password);

[[nodiscard]] std::string FirstStepsText(const ClusterPlan& plan, const std::string& directory);
[[nodiscard]] std::string AddingStepsText(const std::vector<std::string>& hosts, const std::string& directory);
[[nodiscard]] std::string RenewalStepsText(const ClusterPlan& plan, const std::string& directory);

}  // namespace metasrv::ctl
