#include "ctl/online/cluster/choice.h"

#include <algorithm>
#include <tuple>

namespace metasrv::ctl {
namespace {

std::string DescribeProbeFailures(std::span<const Probe> probes) {
  if (probes.size() == 1) return probes.front().error;
  const auto has_first_error = [&](const Probe& probe) { return probe.error == probes.front().error; };
  if (probes.front().state == Probe::State::kRejected && std::ranges::all_of(probes, has_first_error))
    return probes.front().error;
  std::string text = "none of these nodes answers:";
  for (const Probe& probe : probes) text += "\n  " + probe.address.text() + ": " + probe.error;
  return text;
}

bool HasKnownCluster(const Probe& probe) { return probe.is_member && !probe.cluster_id.empty(); }

std::size_t CountMembersOf(const std::string& cluster_id, std::span<const Probe> probes) {
  return static_cast<std::size_t>(std::ranges::count_if(
      probes, [&](const Probe& probe) { return HasKnownCluster(probe) && probe.cluster_id == cluster_id; }));
}

// Returns an empty text unless the members among `probes` belong to several clusters.
std::string DescribeConflict(std::span<const Probe> probes) {
  const auto first = std::ranges::find_if(probes, HasKnownCluster);
  const auto differs = [&](const Probe& probe) {
    return HasKnownCluster(probe) && probe.cluster_id != first->cluster_id;
  };
  if (std::ranges::none_of(probes, differs)) return "";
  std::string text = "the endpoints belong to different clusters";
  const char* separator = ": ";
  for (const Probe& probe : probes) {
    if (!HasKnownCluster(probe)) continue;
    text += separator + probe.address.text() + " to " + ClusterTitle(probe);
    separator = ", ";
  }
  return text;
}

}  // namespace

std::expected<Choice, std::string> Choose(std::span<const Probe> probes, Purpose purpose) {
  if (probes.empty()) return std::unexpected("there is no endpoint");
  const std::string conflict = DescribeConflict(probes);
  const auto rank = [&](const Probe& probe) {
    const std::size_t cluster_size = conflict.empty() ? 0 : CountMembersOf(probe.cluster_id, probes);
    // The terms of different clusters cannot be compared, so a tie between clusters goes to the one that comes first.
    const auto first_of_cluster = std::ranges::find(probes, probe.cluster_id, &Probe::cluster_id);
    const std::ptrdiff_t cluster_order = conflict.empty() ? 0 : probes.end() - first_of_cluster;
    return std::tuple(probe.has_answered(), !(purpose.needs_overview && probe.runs_upstream), cluster_size,
                      cluster_order, probe.serves(), probe.serves() ? probe.term : 0,
                      purpose.needs_leader && probe.leads, !probe.lacks_state, probe.is_member);
  };
  const auto best = std::ranges::max_element(probes, {}, rank);
  if (!best->has_answered()) return std::unexpected(DescribeProbeFailures(probes));
  const bool has_majority = 2 * CountMembersOf(best->cluster_id, probes) > probes.size();
  if (!conflict.empty() && purpose.changes && !has_majority)
    return std::unexpected(conflict + ". Nothing was changed; name the nodes of one cluster with --endpoints");
  return Choice{static_cast<std::size_t>(best - probes.begin()), conflict};
}

// Upstream has no cluster ids, so only the list of members can place its nodes.
bool IsOfSameCluster(const Probe& node, const Probe& other) {
  if (!node.runs_upstream && !other.runs_upstream) return node.cluster_id == other.cluster_id;
  return std::ranges::any_of(
      node.members, [&](const auto& member) { return member.first == other.id && member.second == other.address; });
}

std::map<std::uint64_t, std::string> FindUnknownMembers(const Probe& node, std::span<const Probe> probes) {
  std::map<std::uint64_t, std::string> errors;
  for (const auto& [id, address] : node.members) {
    const auto probe = std::ranges::find(probes, address, &Probe::address);
    if (probe == probes.end() || probe->id) continue;
    if (probe->has_answered() || probe->state == Probe::State::kRejected)
      errors.emplace(id, address.text() + ": " + probe->error);
  }
  return errors;
}

std::string ClusterTitle(const Probe& node) {
  if (node.cluster_id.empty()) return node.cluster_name;
  return (node.cluster_name.empty() ? "" : node.cluster_name + " ") + "(id " + node.cluster_id + ")";
}

}  // namespace metasrv::ctl
