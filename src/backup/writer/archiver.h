#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "backup/writer/auditor.h"
#include "backup/writer/backup_request.h"
#include "backup/writer/catalog_watch.h"
#include "backup/writer/context.h"
#include "backup/writer/full_backups.h"
#include "backup/writer/log_shipper.h"
#include "backup/writer/merger.h"
#include "backup/writer/status.h"
#include "backup/writer/writer.h"

namespace metasrv::archive {

// The continuous backup of one node (decision 0043). Every node lists the bucket and keeps the entries that the archive
// lacks; the leader also uploads. The bucket is the only record of progress: nothing is replicated or stored for it.
//
// The Archiver connects the Writer, which decides, with the parts that call the bucket. It runs on the node's loop, and
// never makes the node wait.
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
  // Lets each part begin what is due.
  void Poll();
  void PollFullBackups(const node::NodeStatus& status);
  void ObserveNode(const node::NodeStatus& status);

  // Steps the Writer, and carries out its output.
  void Feed(const writer::Input& input);
  void Run(const writer::List& list);
  void Run(const writer::Attach& attach);
  void Run(const writer::Upload& upload);
  void Run(const writer::Recheck& recheck);
  // Returns the callback of a job, which feeds the Writer with `to_input(result)` or with the failure.
  template <class Value, class ToInput>
  [[nodiscard]] std::function<void(io::Result<Value>)> OnJobEnd(ToInput to_input);
  void HoldLog(const writer::LogHold& hold);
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
  Retries retries_;
  Retries recheck_retries_;
  node::Timer tick_{context_.env.loop};
  node::Timer drain_timeout_{context_.env.loop};
  std::function<void()> on_drained_;
  std::optional<Instant> behind_since_;  // since when an applied command is not restorable
  std::uint64_t hold_count_ = 0;         // only the search for the newest LogHold takes effect
};

}  // namespace metasrv::archive
