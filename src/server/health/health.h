#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "node/context.h"
#include "server/archive_service/service.h"
#include "server/health/finding_log.h"
#include "server/health/findings.h"
#include "server/health/limit_probe.h"
#include "server/health/poller.h"
#include "server/health/probes.h"
#include "server/health/readiness.h"
#include "server/metrics/call_history.h"
#include "server/metrics/metrics.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// Reports a server's health to readiness probes, to `databend-metactl status` and to the cluster page of any member. It
// also polls the other members. Lives on the loop, and outlives the node.
class Health {
 public:
  // All arguments outlive this object.
  Health(const ServerOptions& options, Platform& platform, const Metrics& metrics, access::Gate& gate);

  [[nodiscard]] Phase phase() const { return phase_; }
  void SetPhase(Phase phase);
  void SetStop(pb::StopState stop) { stop_ = stop; }
  // Records that the start has failed. `text` says why the node is not a member, and what to do.
  void SetRefusal(std::string text) { refusal_ = std::move(text); }
  [[nodiscard]] const Poller& poller() const { return poller_; }
  // Connects this object to the recovered node. `archive` is null if the archive is off.
  void Attach(node::Node& node, stores::NodeStores& stores, ArchiveService* archive);
  void DetachArchive() { archive_ = nullptr; }
  // Starts to record the call history and to poll the members.
  void Start();

  // Returns the status of the archive, or nullopt before Attach and while the archive is off.
  [[nodiscard]] std::optional<ArchiveReport> Archive() const;
  // Returns the access report with the certificate and archive warnings added. `databend-metactl status` of earlier
  // releases shows these.
  [[nodiscard]] access::Report Warnings() const;

  // --- The following methods require that Attach has been called
  void CheckReadiness(std::function<void(const FailedChecks& failed)> done);
  // Returns this node's report, without diagnostics.
  [[nodiscard]] pb::MemberReport Report(node::ReportDetail detail) const;
  // Runs Diagnose on `members`, after adding this node if it is missing.
  [[nodiscard]] Diagnosis DiagnosisOf(report::Members members) const;
  [[nodiscard]] std::vector<Finding> PolledFindings() const { return DiagnosisOf(poller_.members()).findings; }

 private:
  [[nodiscard]] access::Report Access() const;
  [[nodiscard]] pb::MemberReport OwnReport(const node::NodeStatus& status) const;
  void AddAccess(pb::MemberReport& report) const;
  void AddArchive(pb::MemberReport& report) const;
  void AddFullFields(const node::NodeStatus& status, pb::MemberReport& report) const;
  void CountCalls();
  void OnPolled();
  void PublishReadiness();

  const node::NodeOptions& options_;
  const access::Report& configured_access_;
  access::Gate& gate_;
  Platform& platform_;
  const Metrics& metrics_;
  node::Node* node_ = nullptr;
  stores::NodeStores* stores_ = nullptr;
  ArchiveService* archive_ = nullptr;
  Phase phase_ = Phase::kOpening;
  pb::StopState stop_ = pb::STOP_NONE;
  std::optional<std::string> refusal_;
  node::Timer timer_;
  Instant counted_at_;
  CallHistory history_;
  Instant started_at_;
  node::Timer readiness_timer_;
  ReadProbe read_probe_;
  FileProbe file_probe_;
  SizeProbe size_probe_;
  JoinProbe join_probe_;
  LimitProbe limit_probe_{metrics_.refusals()};
  FindingLog finding_log_;
  Poller poller_;
};

}  // namespace metasrv::server
