#include "ctl/online/cluster/overview.h"

#include <algorithm>
#include <utility>

#include "client/admin_client.h"
#include "common/result.h"
#include "ctl/online/cluster/probe.h"
#include "report/json.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kConnectTimeout = Duration::Seconds(3);

void AddMember(pb::Member member, Overview& overview) {
  if (report::IsForeign(member, ClusterId(overview.message.cluster()))) {
    member.clear_report();
    member.set_silence("it runs as another cluster");
  }
  const bool leads = report::Leads(member) &&
                     (!overview.leader || overview.Find(*overview.leader)->report().term() < member.report().term());
  if (leads) overview.leader = member.id();
  if (leads || (!overview.leader && member.id() == overview.message.self()))
    overview.membership = report::MembershipOf(member.report());
  overview.members.push_back(std::move(member));
}

}  // namespace

const pb::Member* Overview::Find(std::uint64_t id) const {
  const auto found = std::ranges::find(members, id, &pb::Member::id);
  return found == members.end() ? nullptr : &*found;
}

std::expected<Overview, std::string> ReadOverview(const std::string& admin_address) {
  ASSIGN_OR_RETURN(const std::string body,
                   client::AdminClient().Get(admin_address, "/v1/cluster/overview", kConnectTimeout));
  Overview overview{admin_address, {}};
  if (!report::ParseJson(body, overview.message) || !overview.message.has_self())
    return std::unexpected(admin_address + " is no admin port of this service");
  for (pb::Member& member : *overview.message.mutable_members()) AddMember(std::move(member), overview);
  overview.message.clear_members();
  return overview;
}

std::expected<Overview, std::string> ReadOverview(const Probe& node) {
  ASSIGN_OR_RETURN(const Probe port, FindAdminPortOf(node));
  return ReadOverview(port.address.admin);
}

std::string WhyNotReady(const pb::Member& member) {
  if (!member.has_report()) return member.silence();
  const auto& checks = member.report().failed_checks();
  const auto first =
      std::min_element(checks.begin(), checks.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  return first == checks.end() ? "" : first->second;
}

std::expected<std::string, std::string> AdminAddressOf(const pb::Member& member, const Overview& overview,
                                                       const Via& via) {
  std::vector<std::string> candidates{overview.admin_address};
  for (const Address& address : via.endpoints) {
    if (!address.admin.empty()) candidates.push_back(address.admin);
  }
  const std::string host = client::ParseAddress(member.address()).value_or(Endpoint()).host;
  for (std::string& address : AdminCandidates(host, member.report().admin_address()))
    candidates.push_back(std::move(address));
  const std::uint64_t cluster = overview.message.cluster();
  const Probe wanted{.id = member.id(), .cluster_id = cluster == 0 ? "" : std::to_string(cluster)};
  ASSIGN_OR_RETURN(const Probe port, FindAdminPort(wanted, candidates, Substitute::kNever));
  return port.address.admin;
}

}  // namespace metasrv::ctl
