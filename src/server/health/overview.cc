#include "server/health/overview.h"

#include <nlohmann/json.hpp>

#include "server/health/findings.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;

// Of a report of any version: what is missing or of another type counts as not told.
template <class T>
T FieldOf(const Json& report, const char* name) {
  const auto found = report.find(name);
  if (found == report.end()) return {};
  if constexpr (std::is_same_v<T, std::string>) return found->is_string() ? found->get<T>() : T();
  if constexpr (std::is_same_v<T, bool>) return found->is_boolean() && found->get<bool>();
  if constexpr (std::is_same_v<T, std::uint64_t>) return found->is_number_unsigned() ? found->get<T>() : T();
}

std::set<std::uint64_t> VotersOf(const Json& report) {
  std::set<std::uint64_t> voters;
  const auto found = report.find("voters");
  if (found == report.end() || !found->is_array()) return voters;
  for (const Json& id : *found) {
    if (id.is_number_unsigned()) voters.insert(id.get<std::uint64_t>());
  }
  return voters;
}

std::vector<access::Warning> WarningsOf(const Json& report, const char* name) {
  std::vector<access::Warning> warnings;
  const auto found = report.find(name);
  if (found == report.end()) return warnings;
  for (const Json& warning : *found) {
    warnings.push_back({FieldOf<std::string>(warning, "text"), FieldOf<std::string>(warning, "remedy")});
  }
  return warnings;
}

MemberView ViewOf(const node::MemberReport& member, const Json& report) {
  MemberView view;
  view.id = member.id.value();
  view.address = member.address;
  if (!member.report) view.silence = member.report.error();
  view.is_known = report.is_object();
  if (!view.is_known) return view;
  view.version = FieldOf<std::string>(report, "version");
  if (const auto revision = FieldOf<std::string>(report, "revision"); !revision.empty()) view.version += "-" + revision;
  view.state = FieldOf<std::string>(report, "state");
  view.term = FieldOf<std::uint64_t>(report, "term");
  view.voters = VotersOf(report);
  view.cluster = FieldOf<std::string>(report, "cluster");
  view.rival = FieldOf<std::string>(report, "rival");
  view.waiting = FieldOf<std::string>(report, "waiting");
  view.entries = FieldOf<std::uint64_t>(report, "entries");
  view.applied = FieldOf<std::uint64_t>(report, "applied");
  view.disk = FieldOf<std::string>(report, "disk");
  view.shortage = FieldOf<std::string>(report, "shortage");
  view.quarantined = FieldOf<bool>(report, "quarantined");
  view.disputes = FieldOf<std::uint64_t>(report, "disputes");
  view.installing = FieldOf<bool>(report, "installing");
  view.clock_ms = FieldOf<std::uint64_t>(report, "clock_ms");
  view.access_warnings = WarningsOf(report, "access_warnings");
  const Json archive = report.value("archive", Json());
  view.archive_url = FieldOf<std::string>(archive, "url");
  view.archive_key_id = FieldOf<std::string>(archive, "key_id");
  view.archive_warnings = WarningsOf(archive, "warnings");
  return view;
}

}  // namespace

std::string OverviewJson(NodeId self, const std::vector<node::MemberReport>& members,
                         const std::string& orders_refused) {
  Json json = {{"self", self.value()},
               {"orders_refused", orders_refused},
               {"members", Json::array()},
               {"findings", Json::array()}};
  std::vector<MemberView> views;
  for (const node::MemberReport& member : members) {
    Json report = member.report ? Json::parse(*member.report, nullptr, false) : Json(nullptr);
    if (!report.is_object()) report = nullptr;
    views.push_back(ViewOf(member, report));
    json["members"].push_back({{"id", member.id.value()},
                               {"address", member.address},
                               {"silence", views.back().silence},
                               {"report", std::move(report)}});
  }
  for (const Finding& finding : FindTroubles(views)) {
    json["findings"].push_back({{"urgent", finding.is_urgent}, {"text", finding.text}, {"remedy", finding.remedy}});
  }
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace metasrv::server
