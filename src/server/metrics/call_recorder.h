#pragma once

#include "server/api/observer.h"
#include "server/metrics/metrics.h"
#include "server/metrics/request_log.h"
#include "server/top_service/tracker.h"

namespace metasrv::server {

// Records calls in the metrics, in the tables of `top`, and in the log (administration.md §5.2).
class CallRecorder final : public CallObserver {
 public:
  // `metrics` and `log` outlive this object.
  CallRecorder(Metrics& metrics, Logger& log, std::size_t top_bytes)
      : calls_(metrics.calls()), log_(log), tracker_(top_bytes) {}

  [[nodiscard]] top::Tracker& tracker() { return tracker_; }

  CallId CallStarted(const CallStart& start) override;
  void KeysRead(CallId id, CallName name, std::span<const std::string> keys) override;
  void CallEnded(const CallOutcome& outcome) override;
  void Sent(CallId id, std::size_t reply_bytes) override;
  void ItemsSent(ItemKind kind, std::size_t count) override { calls_.ItemsSent(kind, count); }
  void ReadFailed() override { calls_.ReadFailed(); }
  void WriteBegan(CallId id, const pb::Command& command) override;
  void WriteEnded(CallId id, const node::Outcome& result) override;

 private:
  CallCounts& calls_;
  RequestLog log_;
  top::Tracker tracker_;
};

}  // namespace metasrv::server
