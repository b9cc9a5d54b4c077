#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "backup/writer/options.h"
#include "backup/writer/writer_io.h"

// Every node starts in Following, and each new leadership starts in Listing.
//
//              elected              listed               has a cursor
//   Following ---------> Listing ----------> Attaching ----------------> Uploading
//       ^                 ^   ^   undecided      |                         |   |
//       |                 |   +------------------+                         |   | deposed
//       |                 +------------------------------------------------+   v
//       |                   the next entry is purged, or the bucket differs   Draining
//       +----------------------------------------------------------------------+
namespace metasrv::archive::writer {

// The node does not lead. It lists the bucket to learn which entries it may purge.
struct Following {};
// The node leads, and must learn where the newest history ends.
struct Listing {};
// The node compares that end with its own log, to continue the history or to begin the next one.
struct Attaching {};
// The node leads, and uploads its applied entries.
struct Uploading {
  struct PendingRecheck {
    std::uint64_t number = 0;
    Cursor before;  // the cursor when the listing began
    std::optional<io::Result<std::optional<Head>>> head{};
  };

  Cursor cursor;
  LogIndex needed;  // the log must reach the newest full backup, or a restore sees a gap before that backup
  Instant upload_at{};
  std::optional<PendingRecheck> recheck{};
};
// The node has lost its leadership, and uploads the rest. It gives up at the first failure, because its successor
// uploads the same entries.
struct Draining {
  Cursor cursor;
  LogIndex needed;
};
using State = std::variant<Following, Listing, Attaching, Uploading, Draining>;

// Decides when a node lists the bucket, uploads its log and repairs the chain (decision 0043). Like Raft, it is a pure
// state machine: the Archiver feeds it, and carries out what it returns.
class Writer {
 public:
  explicit Writer(const ArchiverOptions& options) : options_(options) {}

  [[nodiscard]] Output Step(Instant now, const Input& input);

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] const Role& role() const { return role_; }
  // The history that this node writes as the leader.
  [[nodiscard]] std::optional<HistoryId> history() const;
  // The end of the cluster's newest history, as last listed or written.
  [[nodiscard]] const std::optional<Head>& head() const { return head_; }
  // The history began with a key change, and lacks the entries since the previous one. A successor continues a history
  // without log objects from its full backup, so those entries must be uploaded before the first full backup.
  [[nodiscard]] bool OwesLogAfterRekey() const;
  // As ArchiveStatus::gaps.
  [[nodiscard]] std::uint64_t gap_count() const { return gap_count_; }

 private:
  struct JobInFlight {
    bool ends_drain = false;  // it is the last upload that a graceful stop waits for
    bool is_void = false;     // the node's role has changed since the job began, so its result does not count
  };

  void Handle(const Role& role);
  void Handle(const Tick& tick);
  void Handle(const FullBegan& began);
  void Handle(const Listed& listed);
  void Handle(const Attached& attached);
  void Handle(const Uploaded& uploaded);
  void Handle(const Repaired& repaired);
  void Handle(const JobFailed& failed);
  void Handle(const Rechecked& rechecked);

  void BeginDueJob(const Tick& tick);
  void BeginJob(Job job, bool ends_drain = false);
  // Returns the job that has ended, unless it is void.
  [[nodiscard]] std::optional<JobInFlight> EndJob();
  void EndRecheck(Uploading& uploading);
  void Repair(const ChainFault& fault);
  void ListAgain();
  void NoteUploaded(const LogObject& log);
  void HoldLog();

  const ArchiverOptions options_;
  Role role_;
  State state_;
  std::optional<Head> head_;
  std::optional<JobInFlight> job_;
  Instant list_at_;
  std::uint64_t recheck_count_ = 0;
  std::uint64_t gap_count_ = 0;
  // A bucket that loses everything must not be rewritten without a pause. So the next repair waits until `repair_at_`,
  // unless its hole lies beyond the last one.
  Instant repair_at_;
  LogIndex last_hole_;

  // These two are valid during Step.
  Instant now_;
  Output out_;
};

}  // namespace metasrv::archive::writer
