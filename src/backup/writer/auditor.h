#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "backup/archive/catalog.h"
#include "backup/writer/context.h"
#include "backup/writer/cursor.h"

namespace metasrv::archive {

// Proves that a writer's current state can be restored (decision 0048). It reads back every object that the node has
// written. Each survey_interval it lists the chain from the newest full backup on, and reads a few of its objects
// again. One job at a time.
class Auditor {
 public:
  // Reads of old objects for each listing. A read is one log object, or Knobs::scan_step_bytes of a full backup.
  static constexpr std::size_t kRereadsPerListing = 4;

  explicit Auditor(ArchiverContext& context);

  // This node writes from `cursor` on. `newest_full`: of its history.
  void Follow(const Cursor& cursor, const std::optional<Mark>& newest_full);
  void Resign();
  void OnUploaded(const LogObject& log);
  void OnCompleted(const FullBackup& full);
  void Poll();

  // The fault that the last listing has shown. The Writer repairs it.
  [[nodiscard]] std::optional<ChainFault> fault() const { return audit_ ? audit_->fault : std::nullopt; }
  // Requires: there is a fault.
  void ForgetFault() { audit_.value().fault.reset(); }

  [[nodiscard]] bool has_listed() const { return audit_ && audit_->has_listed; }
  [[nodiscard]] std::optional<Mark> restorable() const { return audit_ ? audit_->restorable : std::nullopt; }
  // The newest full backup is listed, and read back if this node has written it. Also true if there is none.
  [[nodiscard]] bool is_newest_full_sound() const;
  // The read-back of the newest full backup is under way, and makes progress.
  [[nodiscard]] bool is_reading_back_full() const;
  [[nodiscard]] const std::string& error() const;

 private:
  struct FullScan;
  // What is known of the history that this node writes.
  struct Audit {
    HistoryId history;
    std::optional<LogIndex> log_end;  // as written
    std::optional<Mark> newest_full;  // likewise
    std::optional<Interval> chain{};  // as listed
    std::optional<Mark> restorable{};
    Names lost{};
    std::deque<LogObject> unread{};
    std::shared_ptr<FullScan> scan{};
    LogIndex reread_end{};  // log objects up to here are read in this pass
    std::size_t rereads_left = 0;
    Instant list_at{};
    bool has_listed = false;
    bool has_newest_full = false;  // in the last listing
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
  // `then` is told whether the object is sound.
  template <class Then>
  void ReadLogObject(const LogObject& log, Then then);
  void OnLost(const std::string& name, const io::Error& error);

  ArchiverContext& context_;
  Retries list_retries_;
  Retries read_retries_;
  std::optional<Audit> audit_;
  std::uint64_t audit_count_ = 0;  // a job of an earlier audit has no effect
  bool is_busy_ = false;
};

}  // namespace metasrv::archive
