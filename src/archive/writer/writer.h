#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "archive/writer/options.h"
#include "archive/writer/writer_io.h"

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

// The node is not the leader. It lists the bucket to learn which entries it may purge.
struct Following {};
// The node is the leader, and must learn where the newest history ends.
struct Listing {};
// The leader compares the end of the newest history with its own log, to continue that history or to begin the next
// one.
struct Attaching {};
// The node is the leader, and uploads its applied entries.
struct Uploading {
  // A listing that runs concurrently with the uploads, and its result once it has arrived.
  struct PendingRecheck {
    std::uint64_t number = 0;
    Cursor before;  // the cursor when the listing began
    std::optional<io::Result<std::optional<Head>>> head{};
  };

  Cursor cursor;
  // The archived log must reach this index of the newest full backup. Otherwise a restore sees a gap before that
  // backup.
  LogIndex needed;
  Instant upload_at{};
  std::optional<PendingRecheck> recheck{};
};
// The node has lost its leadership, and uploads its remaining applied entries. It gives up at the first failure,
// because its successor uploads the same entries.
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
  // Returns true if the history began with a key change, and the entries since the previous history are not uploaded
  // yet. They must be uploaded before the first full backup, because a successor continues a history without log
  // objects from its full backup and would skip them.
  [[nodiscard]] bool OwesLogAfterRekey() const;
  // Returns the value for ArchiveStatus::gaps.
  [[nodiscard]] std::uint64_t gap_count() const { return gap_count_; }

 private:
  struct JobInFlight {
    bool ends_drain = false;  // the job is the last upload, which a graceful stop waits for
    bool is_stale = false;    // the node's role has changed since the job began, so its result is ignored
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
  // Clears the job in flight, and returns it unless it is stale.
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
  // Repairs are rate-limited, so that a bucket that loses every object is not rewritten in a tight loop. The next
  // repair waits until `repair_at_`, unless its gap lies beyond `last_hole_`.
  Instant repair_at_;
  LogIndex last_hole_;

  // `now_` and `out_` are valid only during Step.
  Instant now_;
  Output out_;
};

}  // namespace metasrv::archive::writer
