#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "archive/catalog.h"
#include "archive/writer/context.h"
#include "archive/writer/cursor.h"

namespace metasrv::archive {

// Verifies that the leader's current state can be restored from the archive (decision 0048). The Auditor reads back
// every object that this node has written. Once per listing_interval it also lists the chain, which is the newest full
// backup and the log objects after it, and rereads a few of its objects. It runs one job at a time.
class Auditor {
 public:
  // The number of rereads after each listing. One reread covers a log object, or Knobs::scan_step_bytes of a full
  // backup.
  static constexpr std::size_t kRereadsPerListing = 4;

  explicit Auditor(ArchiverContext& context);

  // Starts to audit the history that this node writes from `cursor` on. `newest_full` is that history's newest full
  // backup.
  void Follow(const Cursor& cursor, const std::optional<Mark>& newest_full);
  void Resign();
  void OnUploaded(const LogObject& log);
  void OnCompleted(const FullBackup& full);
  void Poll();

  // Returns the fault that the last listing has found in the chain. The Writer repairs it.
  [[nodiscard]] std::optional<ChainFault> fault() const { return audit_ ? audit_->fault : std::nullopt; }
  // Requires: there is a fault.
  void ForgetFault() { audit_.value().fault.reset(); }

  [[nodiscard]] bool has_listed() const { return audit_ && audit_->has_listed; }
  [[nodiscard]] std::optional<Mark> restorable() const { return audit_ ? audit_->restorable : std::nullopt; }
  // Returns true if the newest full backup was listed and, if this node wrote it, read back. Also returns true if there
  // is no full backup.
  [[nodiscard]] bool is_newest_full_intact() const;
  // Returns true while the read-back of the newest full backup is running without errors.
  [[nodiscard]] bool is_reading_back_full() const;
  [[nodiscard]] const std::string& error() const;

 private:
  struct FullScan;
  // The state of the audit of the history that this node writes.
  struct Audit {
    HistoryId history;
    std::optional<LogIndex> log_end;   // the last log index that has been uploaded
    std::optional<Mark> newest_full;   // the newest full backup that has been uploaded
    std::optional<Interval> chain{};   // the chain that the last listing has found
    std::optional<Mark> restorable{};  // the newest point that has been verified
    Names lost{};                      // objects that a read has found missing or corrupt
    std::deque<LogObject> unread{};    // uploaded objects that await their read-back
    std::shared_ptr<FullScan> scan{};
    LogIndex reread_end{};  // the current pass has reread the log objects up to this index
    std::size_t rereads_left = 0;
    Instant list_at{};
    bool has_listed = false;
    bool has_newest_full = false;  // the last listing contained the newest full backup
    std::optional<ChainFault> fault{};
  };

  template <class Work, class Then>
  void Run(Retries& retries, Work work, Then then);
  void List();
  void OnListed(std::optional<Interval> chain, const std::optional<LogIndex>& log_end,
                const std::optional<Mark>& newest_full);
  void ReadBack();
  void Reread();
  void Scan();
  // Reads `log`, and calls `then` with true if the object is intact.
  template <class Then>
  void ReadLogObject(const LogObject& log, Then then);
  void OnLost(const std::string& name, const io::Error& error);

  ArchiverContext& context_;
  Retries list_retries_;
  Retries read_retries_;
  std::optional<Audit> audit_;
  std::uint64_t audit_count_ = 0;  // numbers the audits, so that the result of an earlier audit's job is ignored
  bool is_busy_ = false;
};

}  // namespace metasrv::archive
