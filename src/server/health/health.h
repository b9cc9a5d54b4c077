#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/context.h"
#include "server/archive/service.h"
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
  // `archive`: null while it is off.
  void Attach(node::Node& node, ArchiveService* archive);
  // Counts calls from now on.
  void Start();

  // None before Attach, or while the archive is off.
  [[nodiscard]] std::optional<ArchiveReport> Archive() const;
  // The access report with every other lasting warning, which `databend-metactl status` prints as findings.
  [[nodiscard]] access::Report Warnings() const;
  // Both require Attach.
  void CheckReadiness(std::function<void(const FailedChecks& failed)> done);
  // JSON for Node::AskMembers; overview.h reads it.
  [[nodiscard]] std::string Report();

 private:
  [[nodiscard]] access::Report Access() const;

  const access::Report& configured_access_;
  Platform& platform_;
  const Metrics& metrics_;
  node::Node* node_ = nullptr;
  ArchiveService* archive_ = nullptr;
  Phase phase_ = Phase::kOpening;
  node::Timer timer_;
  Instant counted_at_;
  CallHistory history_;
  Readiness readiness_;
};

}  // namespace metasrv::server
