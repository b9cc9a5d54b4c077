#include "server/health/overview.h"

#include <nlohmann/json.hpp>

namespace metasrv::server {

std::string OverviewJson(const Overview& overview, const ServerOptions& options) {
  const auto& [self, cluster, members, silences, findings] = overview;
  using Json = nlohmann::ordered_json;
  Json json = {{"self", self.value()},
               {"orders_refused", options.control_refusal},
               {"members", Json::array()},
               {"findings", Json::array()},
               {"cluster", cluster == ClusterId() ? "" : std::to_string(cluster.value())},
               {"cluster_name", options.cluster_name}};
  for (const node::MemberReport& member : members) {
    json["members"].push_back({{"id", member.id.value()},
                               {"address", member.address},
                               {"silence", member.report ? "" : member.report.error()},
                               {"report", ParseAnswer(member)}});
    if (member.runs_upstream) json["members"].back()["upstream"] = true;
    if (!member.report)
      json["members"].back()["silent_ms"] = silences.contains(member.id) ? silences.at(member.id).millis() : 0;
  }
  Site with_context = options.node.site;
  with_context.has_context = true;
  for (const Finding& finding : findings) {
    json["findings"].push_back({{"code", finding.code.name},
                                {"severity", ToString(finding.code.severity)},
                                {"urgent", finding.code.severity == Severity::kUrgent},
                                {"node", finding.node ? Json(*finding.node) : Json()},
                                {"text", finding.text},
                                {"remedy", Advise(finding.remedy, options.node.site)},
                                {"remedy_with_context", Advise(finding.remedy, with_context)}});
  }
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace metasrv::server
