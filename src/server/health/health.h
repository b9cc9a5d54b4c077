#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/context.h"
#include "server/archive/service.h"
#include "server/health/findings.h"
#include "server/health/poller.h"
#include "server/health/readiness.h"
#include "server/metrics/call_history.h"
#include "server/metrics/metrics.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// What a server says about itself: to probes, to `databend-metactl status`, and to the page of any member. Lives on the
// loop, and outlives the node.
class Health {
 public:
  // Everything borrowed outlives this.
  Health(const ServerOptions& options, Platform& platform, const Metrics& metrics);

  [[nodiscard]] Phase phase() const { return phase_; }
  void SetPhase(Phase phase) { phase_ = phase; }
  // See HealthReport::stop.
  void SetStop(const char* stop) { stop_ = stop; }
  [[nodiscard]] const Poller& poller() const { return poller_; }
  // `archive`: null while it is off.
  void Attach(node::Node& node, const stores::NodeStores& stores, ArchiveService* archive);
  void DetachArchive() { archive_ = nullptr; }
  // Counts calls and polls the members from now on.
  void Start();

  // None before Attach, or while the archive is off.
  [[nodiscard]] std::optional<ArchiveReport> Archive() const;
  // The access report with every other lasting warning, for the `databend-metactl status` of earlier releases.
  [[nodiscard]] access::Report Warnings() const;

  // --- These require Attach
  void CheckReadiness(std::function<void(const FailedChecks& failed)> done);
  // JSON for Node::AskMembers (report.h).
  [[nodiscard]] std::string Report(node::ReportDetail detail);
  // Diagnose for answers of Node::AskMembers, and for this node if it is not among them.
  [[nodiscard]] std::vector<Finding> FindingsOf(const std::vector<node::MemberReport>& answers) const;
  [[nodiscard]] std::vector<Finding> PolledFindings() const { return FindingsOf(poller_.answers()); }

 private:
  [[nodiscard]] access::Report Access() const;
  [[nodiscard]] HealthReport OwnReport(const node::NodeStatus& status) const;
  void AddForPage(const node::NodeStatus& status, const HealthReport& report, nlohmann::ordered_json& json);
  void CountCalls();

  const node::NodeOptions& options_;
  const access::Report& configured_access_;
  Platform& platform_;
  const Metrics& metrics_;
  node::Node* node_ = nullptr;
  const stores::NodeStores* stores_ = nullptr;
  ArchiveService* archive_ = nullptr;
  Phase phase_ = Phase::kOpening;
  const char* stop_ = "";
  node::Timer timer_;
  Instant counted_at_;
  CallHistory history_;
  Instant started_at_;
  ReadProbe read_probe_;
  Poller poller_;
};

}  // namespace metasrv::server
