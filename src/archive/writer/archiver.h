#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "archive/writer/auditor.h"
#include "archive/writer/backup_request.h"
#include "archive/writer/catalog_watch.h"
#include "archive/writer/context.h"
#include "archive/writer/full_backups.h"
#include "archive/writer/log_shipper.h"
#include "archive/writer/merger.h"
#include "archive/writer/status.h"
#include "archive/writer/writer.h"

namespace metasrv::archive {

// The continuous backup of one node (decision 0043). Every node lists the bucket and retains the log entries that the
// archive lacks, and the leader also uploads them. The bucket is the only record of progress: the archiver replicates
// and persists no state of its own.
//
// The Archiver connects the Writer, which makes the decisions, with the components that call the bucket. It runs on the
// node's event loop, and never blocks the node.
class Archiver {
 public:
  Archiver(const ArchiverOptions& options, ArchiverEnvironment environment);

  // Called once, after Node::Start.
  void Start();
  // Uploads the applied entries that are not archived yet, for a graceful stop. Calls `done` when they are uploaded,
  // but after upload_interval or two seconds at the latest, whichever is shorter.
  void Drain(std::function<void()> done);
  // Stops all work, and discards the results of running jobs. Idempotent.
  void Stop();

  [[nodiscard]] ArchiveStatus status() const;

 private:
  void Tick();
  // Lets each component start the work that is due.
  void Poll();
  void PollFullBackups(const node::NodeStatus& status);
  void ObserveNode(const node::NodeStatus& status);

  // Steps the Writer, and carries out its output.
  void Feed(const writer::Input& input);
  void Run(const writer::List& list);
  void Run(const writer::Attach& attach);
  void Run(const writer::Upload& upload);
  void Run(const writer::Recheck& recheck);
  // Returns the completion callback of a job. The callback feeds the Writer with `to_input(result)`, or with JobFailed.
  template <class Value, class ToInput>
  [[nodiscard]] std::function<void(io::Result<Value>)> OnJobEnd(ToInput to_input);
  void HoldLog(LogIndex end);
  void EndDrain();

  [[nodiscard]] WallMillis ArchivedTime() const;
  [[nodiscard]] WallMillis RestorableTime() const;
  [[nodiscard]] std::string FirstError() const;

  ArchiverContext context_;
  writer::Writer writer_{context_.options};
  LogShipper shipper_{context_};
  FullBackups fulls_{context_};
  BackupRequest backup_request_;
  CatalogWatch watch_{context_};
  Auditor auditor_{context_};
  Merger merger_{context_};
  Retries retries_;  // the backoff for the jobs of the log thread
  Retries recheck_retries_;
  node::Timer tick_{context_.env.loop};
  node::Timer drain_timeout_{context_.env.loop};
  std::function<void()> on_drained_;
  std::optional<Instant> behind_since_;  // since when some applied command has not been restorable
  std::uint64_t hold_count_ = 0;         // numbers the holds, so that the search for a superseded hold is ignored
};

}  // namespace metasrv::archive
