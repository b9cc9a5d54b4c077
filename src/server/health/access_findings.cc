#include "server/health/access_findings.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "common/remedy_action.h"

namespace metasrv::server {
namespace {

using MemberIds = std::vector<std::uint64_t>;

// Groups the members by their value of one setting. The groups keep the order of the members, because sorting by value
// would reveal the order of password digests.
class ValueGroups {
 public:
  void Add(const std::string& value, std::uint64_t id) {
    const auto group = std::ranges::find(groups_, value, &Group::value);
    (group == groups_.end() ? groups_.emplace_back(value) : *group).ids.push_back(id);
  }
  [[nodiscard]] bool differ() const { return groups_.size() > 1; }

  // Returns a text such as "off on node 1 and required on nodes 2, 3".
  [[nodiscard]] std::string WithValues() const {
    std::string text;
    for (const Group& group : groups_)
      text += (text.empty() ? "" : " and ") + group.value + " on " + NodesText(group.ids);
    return text;
  }
  // Returns a text such as "node 1 and nodes 2, 3".
  [[nodiscard]] std::string WithoutValues() const {
    std::string text;
    for (const Group& group : groups_) text += (text.empty() ? "" : " and ") + NodesText(group.ids);
    return text;
  }

 private:
  struct Group {
    explicit Group(std::string shared) : value(std::move(shared)) {}

    std::string value;
    MemberIds ids;
  };

  static std::string NodesText(const MemberIds& ids) {
    std::string list;
    for (const std::uint64_t id : ids) list += (list.empty() ? "" : ", ") + std::to_string(id);
    return (ids.size() == 1 ? "node " : "nodes ") + list;
  }

  std::vector<Group> groups_;
};

// A member that lists no accepted secrets is taken to accept its own.
bool AcceptsSecretOf(const pb::MemberReport& receiver, const pb::MemberReport& sender) {
  if (receiver.accepted_secret_digests().empty()) return receiver.secret_digest() == sender.secret_digest();
  return std::ranges::contains(receiver.accepted_secret_digests(), sender.secret_digest());
}

}  // namespace

std::optional<Finding> CompareAccess(const report::Members& members) {
  std::map<std::string, ValueGroups> options;
  std::map<std::string, ValueGroups> roles;
  std::map<std::string, ValueGroups> passwords;
  ValueGroups secrets;
  ValueGroups new_secrets;
  for (const pb::Member& member : members) {
    for (const auto& [user, role] : member.report().logins()) roles.try_emplace(user);
  }
  for (const pb::Member& member : members) {
    const pb::MemberReport& own = member.report();
    if (own.access_options().empty()) continue;
    for (const auto& [name, value] : own.access_options()) options[name].Add(value, member.id());
    for (auto& [user, groups] : roles)
      groups.Add(own.logins().contains(user) ? own.logins().at(user) : "missing", member.id());
    for (const auto& [user, digest] : own.password_digests()) passwords[user].Add(digest, member.id());
    secrets.Add(own.accepts_previous_secret() ? "replaced" : "not replaced yet", member.id());
    if (own.accepts_previous_secret() && !own.secret_digest().empty())
      new_secrets.Add(own.secret_digest(), member.id());
  }
  std::string text;
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : "; ") + part; };
  for (const auto& [user, groups] : roles) {
    if (groups.differ()) add("the login " + user + " is " + groups.WithValues());
  }
  for (const auto& [user, groups] : passwords) {
    if (groups.differ()) add("the password of " + user + " differs between " + groups.WithoutValues());
  }
  if (secrets.differ()) add("the raft secret is " + secrets.WithValues());
  if (new_secrets.differ()) add("the new raft secret differs between " + new_secrets.WithoutValues());
  for (const auto& [name, groups] : options) {
    if (groups.differ()) add(name + " is " + groups.WithValues());
  }
  if (text.empty()) return std::nullopt;
  return Finding{codes::kAccessDiffers,
                 std::nullopt,
                 "The members' access settings differ: " + text + ".",
                 {Remedy::Action::kAlignAccess}};
}

void AddDigests(const report::Members& polled, report::Members& members) {
  for (pb::Member& member : members) {
    const auto earlier = std::ranges::find(polled, member.id(), &pb::Member::id);
    // A member that has restarted since the poll may have other passwords.
    if (!member.has_report() || earlier == polled.end() || earlier->report().uptime_ms() > member.report().uptime_ms())
      continue;
    auto& digests = *member.mutable_report()->mutable_password_digests();
    if (digests.empty()) digests = earlier->report().password_digests();
    if (member.report().secret_digest().empty())
      member.mutable_report()->set_secret_digest(earlier->report().secret_digest());
  }
}

bool NewSecretWorks(const pb::MemberReport& own, const report::Members& members,
                    const std::set<std::uint64_t>& unreachable) {
  int agreeing_voters = 0;
  for (const pb::Member& member : members) {
    if (unreachable.contains(member.id())) continue;
    if (!AcceptsSecretOf(own, member.report()) || !AcceptsSecretOf(member.report(), own)) return false;
    if (std::ranges::contains(own.voters(), member.id())) ++agreeing_voters;
  }
  return 2 * agreeing_voters > own.voters_size();
}

}  // namespace metasrv::server
