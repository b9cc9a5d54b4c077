#include "server/ports/grpc_services.h"

#include <string>
#include <utility>

#include "common/escape.h"
#include "node/leader_retry.h"
#include "report/json.h"

namespace metasrv::server {
namespace {

// The texts are escaped, because they may quote a path or a peer, and protobuf strings must be valid UTF-8.
meta::Diagnosis DiagnosisMessage(const Diagnosis& found, const Site& site) {
  meta::Diagnosis diagnosis;
  diagnosis.set_verdict(report::NameOf(found.verdict));
  diagnosis.set_summary(SummaryOf(found.verdict));
  for (const Finding& finding : found.findings) {
    meta::Diagnosis::Finding& added = *diagnosis.add_findings();
    added.set_code(std::string(finding.code.name));
    added.set_severity(report::NameOf(finding.code.severity));
    if (finding.node) added.set_node(*finding.node);
    added.set_text(EscapeControls(finding.text, LineFeeds::kEscaped));
    added.set_remedy(EscapeControls(Advise(finding.remedy, site), LineFeeds::kEscaped));
  }
  return diagnosis;
}

}  // namespace

GrpcServices::GrpcServices(const ServerOptions& options, Platform& platform, node::Node& node, access::Gate& gate,
                           Telemetry& telemetry, PeerConnections& peers, const Health& health)
    : exports_(node.Pace(platform.lane(Lane::kExports))),
      context_{.node = node,
               .gate = gate,
               .observer = platform.Observe(telemetry.calls()),
               .clock = platform.clock(),
               .short_reads = platform.lane(Lane::kShortReads),
               .lists = platform.lane(Lane::kLists),
               .exports = *exports_,
               .replies = platform.lane(Lane::kApply),
               .batch_bytes = options.batch_bytes,
               .reply_bytes_max = options.node.reply_bytes_max,
               .leader_retry = node::LeaderRetry(options.node),
               .cluster_name = EscapeControls(options.cluster_name, LineFeeds::kEscaped),
               .admin_address = EscapeControls(options.node.site.admin.address, LineFeeds::kEscaped),
               .command_bytes_max = options.node.command_bytes_max,
               .archives = options.archive.has_value(),
               .is_admin_port_open = !options.control_refusal.empty(),
               .access = [&health] { return health.Warnings(); },
               .diagnose =
                   [&health, &options](const auto& answers) {
                     return DiagnosisMessage(health.DiagnosisOf(MembersOf(answers)), options.node.site);
                   }},
      meta_api_(context_, options.client_limits),
      reflection_({"meta.MetaService"}),
      raft_api_(context_, options.client_limits.requests),
      top_(telemetry.calls().tracker(), node, peers.transport(), platform.loop(), platform.clock()),
      client_(options.client_port, telemetry.refusals()),
      raft_(options.raft_port, telemetry.refusals()) {
  meta_api_.AddTo(client_.methods);
  reflection_.AddTo(client_.methods);
  gate.Guard(access::Port::kClient, client_.methods);
  client_.observer = platform.Observe(PortName::kClient, client_.methods, client_.intake);

  peers.AddTo(raft_.methods);
  raft_api_.AddTo(raft_.methods);
  top_.AddTo(raft_.methods);
  gate.Guard(access::Port::kRaft, raft_.methods);
  raft_.observer = platform.Observe(PortName::kRaft, raft_.methods, raft_.intake);
}

rpc::Port::MakeSession GrpcServices::Shared::Sessions() {
  return [this](net::SessionOwner& owner, const std::string& peer) -> std::unique_ptr<net::Session> {
    auto session = std::make_unique<net::ServerSession>(options, methods, intake, owner, peer);
    return observer ? observer->Wrap(std::move(session)) : std::move(session);
  };
}

}  // namespace metasrv::server
