#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "backup/writer/auditor.h"
#include "backup/writer/catalog_watch.h"
#include "backup/writer/context.h"
#include "backup/writer/full_backups.h"
#include "backup/writer/log_shipper.h"
#include "backup/writer/merger.h"
#include "backup/writer/status.h"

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
  // Of a full backup that an operator has ordered.
  enum class Order : std::uint8_t { kNone, kGiven, kBegun, kWritten };
  // A writer's listing, which runs beside its uploads.
  struct Recheck {
    Cursor before;  // when it began
    std::optional<io::Result<std::optional<Head>>> head{};
  };

  void Tick();
  // Begins what is due.
  void Step();
  void NoteNode(const node::NodeStatus& status);
  void PollFullBackups(const node::NodeStatus& status);
  void Survey();
  void OnSurveyed(const std::optional<Head>& head);
  void BeginRecheck();
  void EndRecheck();
  [[nodiscard]] bool IsCursorAt(const std::optional<Head>& head, const Cursor& before) const;
  // True: it has begun an upload.
  bool Repair(const Auditor::Fault& fault);
  void OnAttached(const Cursor& cursor);
  void Ship();
  void OnShipped(const LogShipper::Shipped& shipped, bool was_last);
  void OnUploaded(const LogObject& log);
  // Wraps the continuation of an operation on the log thread: ends it, and handles its failure.
  template <class Value, class Then>
  [[nodiscard]] std::function<void(io::Result<Value>)> BeginOperation(Then then);
  void HoldLog();
  void EndDrain();
  [[nodiscard]] WallMillis ArchivedTime() const;
  [[nodiscard]] WallMillis RestorableTime() const;
  [[nodiscard]] std::string FirstError() const;

  ArchiverContext context_;
  LogShipper shipper_{context_};
  FullBackups fulls_{context_};
  CatalogWatch watch_{context_};
  Auditor auditor_{context_};
  Merger merger_{context_};
  Retries retries_;
  Retries recheck_retries_;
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
  std::uint64_t hold_searches_ = 0;  // only the newest search moves the hold on the log
  std::shared_ptr<Recheck> recheck_;
  Instant repair_at_;         // a storage that loses all it gets must not be rewritten without a pause ...
  LogIndex repaired_end_;     // ... but a hole after this entry is progress
  std::uint64_t orders_ = 0;  // as in NodeStatus
  Order order_ = Order::kNone;
};

}  // namespace metasrv::archive
