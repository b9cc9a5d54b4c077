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

}  // namespace

std::optional<Finding> CompareAccess(const std::vector<HealthReport>& members) {
  std::map<std::string, ValueGroups> options;
  std::map<std::string, ValueGroups> roles;
  std::map<std::string, ValueGroups> passwords;
  for (const HealthReport& member : members) {
    for (const auto& [user, role] : member.access_settings.roles) roles.try_emplace(user);
  }
  for (const HealthReport& member : members) {
    const access::Settings& own = member.access_settings;
    if (own.options.empty()) continue;
    for (const auto& [name, value] : own.options) options[name].Add(value, member.id);
    for (auto& [user, groups] : roles) groups.Add(own.roles.contains(user) ? own.roles.at(user) : "missing", member.id);
    for (const auto& [user, digest] : own.password_digests) passwords[user].Add(digest, member.id);
  }
  std::string text;
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : "; ") + part; };
  for (const auto& [user, groups] : roles) {
    if (groups.differ()) add("the login " + user + " is " + groups.WithValues());
  }
  for (const auto& [user, groups] : passwords) {
    if (groups.differ()) add("the password of " + user + " differs between " + groups.WithoutValues());
  }
  for (const auto& [name, groups] : options) {
    if (groups.differ()) add(name + " is " + groups.WithValues());
  }
  if (text.empty()) return std::nullopt;
  return Finding{codes::kAccessDiffers,
                 std::nullopt,
                 "The members' access settings differ: " + text + ".",
                 {Remedy::Action::kAlignAccess}};
}

void AddPasswordDigests(const std::vector<HealthReport>& polled, std::vector<HealthReport>& reports) {
  for (HealthReport& report : reports) {
    const auto earlier = std::ranges::find(polled, report.id, &HealthReport::id);
    // A member that has restarted since the poll may have other passwords.
    if (earlier == polled.end() || earlier->uptime_ms > report.uptime_ms) continue;
    auto& digests = report.access_settings.password_digests;
    if (digests.empty()) digests = earlier->access_settings.password_digests;
  }
}

}  // namespace metasrv::server
