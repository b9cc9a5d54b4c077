#pragma once

#include <string>

#include "server/metrics/audit.h"
#include "server/metrics/call_recorder.h"
#include "server/metrics/metrics.h"
#include "server/metrics/trace_metrics.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// Owns a server's metrics, call recorder and audit trail.
class Telemetry {
 public:
  // `platform` outlives this object.
  Telemetry(const ServerOptions& options, Platform& platform)
      : calls_(metrics_, platform.log(), options.top_bytes),
        trace_(platform.trace(), platform.clock()),
        audit_(metrics_, platform.log(), platform.clock()) {
    metrics_.SetMemoryBudget(options.memory_budget);
    metrics_.SetExposures(options.access.exposures);
  }

  [[nodiscard]] const Metrics& metrics() const { return metrics_; }
  [[nodiscard]] net::Refusals& refusals() { return metrics_.refusals(); }
  [[nodiscard]] CallRecorder& calls() { return calls_; }
  [[nodiscard]] TraceSink& trace() { return trace_; }
  [[nodiscard]] access::GateObserver& audit() { return audit_; }
  // Returns all metrics as text in `format`. Thread-safe.
  [[nodiscard]] std::string Render(const NodeFigures& figures, MetricsFormat format) const {
    return metrics_.Render(figures, trace_, format);
  }

 private:
  Metrics metrics_;
  CallRecorder calls_;
  TraceMetrics trace_;
  AuditTrail audit_;
};

}  // namespace metasrv::server
