#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "archive/archiver/context.h"
#include "archive/archiver/full_backups.h"
#include "archive/archiver/lineage_watch.h"
#include "archive/archiver/log_shipper.h"
#include "archive/archiver/status.h"

namespace metasrv::archive {

// The continuous backup of one node (decision 0043). Every node lists the bucket and keeps the entries that the archive
// lacks; the leader also uploads. The bucket is the only record of progress: nothing is replicated or stored for it.
// Lives on the node's loop, and never makes the node wait.
class Archiver {
 public:
  Archiver(const ArchiverOptions& options, ArchiverEnvironment environment);

  // Called once, after Node::Start.
  void Start();
  // For a graceful stop: uploads what is applied and not archived. Calls `done` then, or after upload_interval,
  // and within two seconds.
  void Drain(std::function<void()> done);
  // Does nothing more, and drops the results of running jobs. Idempotent.
  void Stop();

  [[nodiscard]] ArchiveStatus status() const;

 private:
  void Tick();
  // Begins what is due.
  void Step();
  void NoteNode(const node::NodeStatus& status);
  void Survey();
  void OnSurveyed(const std::optional<Head>& head, const std::optional<Mark>& full_before);
  [[nodiscard]] bool IsCursorAt(const std::optional<Head>& head) const;
  void OnAttached(const Cursor& cursor);
  void Ship();
  void OnShipped(const LogShipper::Shipped& shipped, bool was_last);
  // Wraps the continuation of an operation on the log thread: ends it, and handles its failure.
  template <class Value, class Then>
  [[nodiscard]] std::function<void(io::Result<Value>)> BeginOperation(Then then);
  void HoldLog();
  void EndDrain();
  [[nodiscard]] bool IsBehind(const node::NodeStatus& status) const;
  [[nodiscard]] WallMillis ArchivedTime() const;

  ArchiverContext context_;
  LogShipper shipper_{context_};
  FullBackups fulls_{context_};
  LineageWatch lineage_{context_};
  Retries retries_;
  node::Timer tick_{context_.env.loop};
  node::Timer drain_timeout_{context_.env.loop};
  std::function<void()> on_drained_;

  ClusterId cluster_;
  std::optional<Term> term_;      // in which this node leads
  std::optional<Head> head_;      // as last listed or written
  std::optional<Cursor> cursor_;  // of a leader, and of a former one until its last upload
  LogIndex needed_;               // the log must reach the newest full backup, or a restore sees a gap before it
  bool is_busy_ = false;
  Instant survey_at_;
  Instant upload_at_;
  std::optional<Instant> behind_since_;
  std::uint64_t gaps_ = 0;
};

}  // namespace metasrv::archive
