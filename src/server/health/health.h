#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "node/context.h"
#include "server/archive/service.h"
#include "server/health/finding_log.h"
#include "server/health/findings.h"
#include "server/health/poller.h"
#include "server/health/probes.h"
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
  Health(const ServerOptions& options, Platform& platform, const Metrics& metrics, const access::Gate& gate);

  [[nodiscard]] Phase phase() const { return phase_; }
  void SetPhase(Phase phase);
  void SetStop(StopState stop) { stop_ = stop; }
  // The start has failed. `text` says why the node is no member, with the advice.
  void SetRefusal(std::string text) { refusal_ = std::move(text); }
  [[nodiscard]] const Poller& poller() const { return poller_; }
  // `archive`: null while it is off.
  void Attach(node::Node& node, stores::NodeStores& stores, ArchiveService* archive);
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
  // Diagnose for the reports of all members, and for this node if it is not among them.
  [[nodiscard]] std::vector<Finding> FindingsOf(std::vector<HealthReport> reports) const;
  [[nodiscard]] std::vector<Finding> PolledFindings() const { return FindingsOf(poller_.reports()); }

 private:
  [[nodiscard]] access::Report Access() const;
  [[nodiscard]] HealthReport OwnReport(const node::NodeStatus& status) const;
  void AddForPage(const node::NodeStatus& status, const HealthReport& report, nlohmann::ordered_json& json);
  void CountCalls();
  void OnPolled();
  void TellReadiness();

  const node::NodeOptions& options_;
  const access::Report& configured_access_;
  const std::map<std::string, std::string> password_digests_;
  Platform& platform_;
  const Metrics& metrics_;
  node::Node* node_ = nullptr;
  stores::NodeStores* stores_ = nullptr;
  ArchiveService* archive_ = nullptr;
  Phase phase_ = Phase::kOpening;
  StopState stop_ = StopState::kNone;
  std::optional<std::string> refusal_;
  node::Timer timer_;
  Instant counted_at_;
  CallHistory history_;
  Instant started_at_;
  node::Timer readiness_timer_;
  ReadProbe read_probe_;
  FileProbe file_probe_;
  JoinProbe join_probe_;
  FindingLog finding_log_;
  Poller poller_;
};

}  // namespace metasrv::server
