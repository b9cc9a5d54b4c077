#include "server/health/overview.h"

#include <utility>

namespace metasrv::server {
namespace {

pb::Finding FindingMessage(const Finding& finding, Site site) {
  pb::Finding message;
  message.set_code(std::string(finding.code.name));
  message.set_severity(finding.code.severity);
  message.set_urgent(finding.code.severity == pb::SEVERITY_URGENT);
  if (finding.node) message.set_node(*finding.node);
  message.set_text(finding.text);
  message.set_remedy(Advise(finding.remedy, site));
  site.has_context = true;
  message.set_remedy_with_context(Advise(finding.remedy, site));
  message.set_runbook(RunbookOf(finding.code));
  return message;
}

}  // namespace

pb::Overview OverviewOf(ClusterView view, const ServerOptions& options) {
  pb::Overview overview;
  overview.set_verdict(view.diagnosis.verdict);
  overview.set_summary(SummaryOf(view.diagnosis.verdict));
  overview.set_self(view.self.value());
  overview.set_control_refusal(options.control_refusal);
  overview.set_cluster(view.cluster.value());
  overview.set_cluster_name(options.cluster_name);
  for (pb::Member& member : view.members) {
    if (!member.has_report())
      member.set_silent_ms(static_cast<std::uint64_t>(view.silences[NodeId(member.id())].millis()));
    *overview.add_members() = std::move(member);
  }
  for (const Finding& finding : view.diagnosis.findings)
    *overview.add_findings() = FindingMessage(finding, options.node.site);
  return overview;
}

}  // namespace metasrv::server
