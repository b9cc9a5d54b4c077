#include "server/health/overview.h"

#include <nlohmann/json.hpp>

namespace metasrv::server {

std::string OverviewJson(NodeId self, const std::vector<node::MemberReport>& members,
                         const std::vector<Finding>& findings, const std::string& orders_refused) {
  using Json = nlohmann::ordered_json;
  Json json = {{"self", self.value()},
               {"orders_refused", orders_refused},
               {"members", Json::array()},
               {"findings", Json::array()}};
  for (const node::MemberReport& member : members) {
    json["members"].push_back({{"id", member.id.value()},
                               {"address", member.address},
                               {"silence", member.report ? "" : member.report.error()},
                               {"report", ParseAnswer(member)}});
  }
  for (const Finding& finding : findings) {
    json["findings"].push_back({{"code", finding.code.name},
                                {"severity", ToString(finding.code.severity)},
                                {"urgent", finding.code.severity == Severity::kUrgent},
                                {"node", finding.node ? Json(*finding.node) : Json()},
                                {"text", finding.text},
                                {"remedy", finding.remedy}});
  }
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace metasrv::server
