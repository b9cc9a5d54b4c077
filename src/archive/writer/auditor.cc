#include "archive/writer/auditor.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "archive/knobs.h"
#include "archive/log_object.h"
#include "archive/object_reader.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Bounds on the memory of an audit: the objects that await their read-back, and the names of lost objects.
constexpr std::size_t kUnreadMax = 1024;
constexpr std::size_t kLostMax = 4096;

// Why an object is missing or corrupt, or nullopt if it is intact. A failure of the store itself is reported as the
// error of the enclosing Result.
using Loss = std::optional<io::Error>;

template <class Value>
io::Result<Loss> LossIn(const io::Result<Value>& read) {
  if (read) return std::nullopt;
  if (IsLost(read.error())) return Loss(read.error());
  return std::unexpected(read.error());
}

// Lists the chain from the newest full backup that is not in `lost`. Returns nullopt if there is no such backup.
io::Result<std::optional<Interval>> ListChain(io::ObjectStore& store, const HistoryId& history, const Names& lost) {
  ASSIGN_OR_RETURN(auto objects, ListFullFolder(store, history));
  std::erase_if(objects, [&](const io::ObjectInfo& object) { return lost.contains(object.name); });
  const std::vector<FullBackup> fulls = CompleteFullBackups(objects);
  if (fulls.empty()) return std::nullopt;
  ASSIGN_OR_RETURN(const ListedLogs logs, ListLogs(store, history, fulls.back().at.index, lost));
  Interval chain{{fulls.back()}, {}, fulls.back().at};
  chain.Extend(logs);
  return chain;
}

void Extend(std::optional<Mark>& end, const LogObject& log) {
  if (!end || log.first > end->index.Next() || log.last.index <= end->index) return;
  end = {log.last.index, log.last.term, std::max(end->time, log.last.time), log.last.seq};
}

Cursor CursorAtEndOf(const Interval& chain) {
  if (!chain.logs.empty()) return {chain.history(), chain.logs.back().last, true};
  return {chain.history(), {chain.from().index, chain.from().term, WallMillis(), 0}, false};
}

}  // namespace

// Verifies the checksums of both objects of a full backup, in steps. Step runs only on the check thread.
struct Auditor::FullScan {
  FullScan(const ArchiverContext& context, const FullBackup& backup, bool is_own_write)
      : bucket(context.env.bucket), fetch_bytes(context.options.full_step_bytes), full(backup), is_new(is_own_write) {}

  [[nodiscard]] std::string name() const { return objects_left == 2 ? RequestsNameOf(full) : NameOf(full); }

  io::Result<Loss> Step() {
    if (!reader) reader.emplace(bucket, full.history, name(), fetch_bytes);
    const io::Result<bool> has_more = reader->Skip(knobs.scan_step_bytes);
    if (has_more && !*has_more) {
      reader.reset();
      --objects_left;
    }
    return LossIn(has_more);
  }

  const Bucket bucket;
  const std::size_t fetch_bytes;
  const FullBackup full;
  const bool is_new;
  int objects_left = 2;
  std::optional<ObjectReader> reader;
};

Auditor::Auditor(ArchiverContext& context)
    : context_(context),
      list_retries_(context, "checking the chain", context.options.upload_interval, context.options.listing_interval),
      read_retries_(context, "reading back", context.options.upload_interval, context.options.listing_interval) {}

void Auditor::Follow(const Cursor& cursor, const std::optional<Mark>& newest_full) {
  const auto log_end = cursor.is_log_object ? std::optional(cursor.last.index) : std::nullopt;
  if (!audit_ || audit_->history != cursor.history) {
    ++audit_count_;
    audit_ = Audit{cursor.history, log_end, newest_full};
  }
  audit_->log_end = log_end;
  audit_->list_at = Instant();
}

void Auditor::Resign() {
  ++audit_count_;
  audit_.reset();
}

void Auditor::OnUploaded(const LogObject& log) {
  if (!audit_ || audit_->history != log.history) return;
  // An upload that overlaps the known log is a repair, so the chain is listed again at once.
  if (log.first <= audit_->log_end) audit_->list_at = Instant();
  audit_->log_end = std::max(audit_->log_end.value_or(LogIndex()), log.last.index);
  if (audit_->unread.size() == kUnreadMax) audit_->unread.pop_front();
  audit_->unread.push_back(log);
}

void Auditor::OnCompleted(const FullBackup& full) {
  if (!audit_ || audit_->history != full.history) return;
  audit_->newest_full = full.at;
  audit_->has_newest_full = false;
  audit_->scan = std::make_shared<FullScan>(context_, full, true);
  audit_->list_at = Instant();
  audit_->fault.reset();
}

bool Auditor::is_newest_full_intact() const {
  return audit_ && audit_->has_newest_full && !(audit_->scan && audit_->scan->is_new);
}

bool Auditor::is_reading_back_full() const { return audit_ && audit_->scan && audit_->scan->is_new && error().empty(); }

const std::string& Auditor::error() const {
  return list_retries_.error().empty() ? read_retries_.error() : list_retries_.error();
}

void Auditor::Poll() {
  if (!audit_ || is_busy_) return;
  const bool is_due = context_.env.clock.Now() >= audit_->list_at || !list_retries_.error().empty();
  if (is_due && list_retries_.may_try()) return List();
  if (!read_retries_.may_try()) return;
  if (!audit_->unread.empty()) return ReadBack();
  if (audit_->scan && audit_->scan->is_new) return Scan();
  if (audit_->rereads_left > 0 && audit_->chain) Reread();
}

template <class Work, class Then>
void Auditor::Run(Retries& retries, Work work, Then then) {
  is_busy_ = true;
  context_.Run(context_.env.check_thread, std::move(work),
               [this, &retries, count = audit_count_, then = std::move(then)](auto result) {
                 is_busy_ = false;
                 retries.Note(result);
                 if (count == audit_count_ && result) then(*std::move(result));
                 Poll();
               });
}

void Auditor::List() {
  Audit& audit = audit_.value();
  audit.list_at = context_.env.clock.Now() + context_.options.listing_interval;
  const auto list = [history = audit.history, lost = audit.lost](const Bucket& bucket) {
    return ListChain(bucket.store, history, lost);
  };
  Run(list_retries_, list, [this, log_end = audit.log_end, full = audit.newest_full](std::optional<Interval> chain) {
    OnListed(std::move(chain), log_end, full);
  });
}

// `log_end` and `newest_full` describe what had been uploaded before the listing began.
void Auditor::OnListed(std::optional<Interval> chain, const std::optional<LogIndex>& log_end,
                       const std::optional<Mark>& newest_full) {
  Audit& audit = audit_.value();
  if (audit.list_at != Instant()) audit.list_at = context_.env.clock.Now() + context_.options.listing_interval;
  audit.has_listed = true;
  audit.rereads_left = kRereadsPerListing;
  audit.chain = std::move(chain);
  audit.restorable = audit.chain ? std::optional(audit.chain->from()) : std::nullopt;
  for (const LogObject& log : audit.chain ? audit.chain->logs : std::vector<LogObject>()) {
    if (std::ranges::any_of(audit.unread, [&](const LogObject& own) { return own.first <= log.last.index; })) break;
    Extend(audit.restorable, log);
  }
  if (newest_full != audit.newest_full) return;
  const auto order = [](const Mark& mark) { return std::tie(mark.index, mark.time); };
  audit.has_newest_full = !newest_full || (audit.chain && order(audit.chain->from()) >= order(*newest_full));
  audit.fault.reset();
  if (!audit.has_newest_full) {
    audit.fault = ChainFault();
  } else if (audit.chain && audit.chain->to.index < log_end) {
    audit.fault = ChainFault{CursorAtEndOf(*audit.chain), log_end.value()};
    audit.rereads_left = 0;  // the pass continues after the gap, once the gap is repaired
  }
}

template <class Then>
void Auditor::ReadLogObject(const LogObject& log, Then then) {
  const auto read = [log](const Bucket& bucket) { return LossIn(ReadLog(bucket, log)); };
  Run(read_retries_, read, [this, log, then](const Loss& loss) {
    if (loss) OnLost(NameOf(log), *loss);
    then(!loss);
  });
}

void Auditor::ReadBack() {
  const LogObject log = audit_.value().unread.front();
  ReadLogObject(log, [this, log](bool is_intact) {
    std::erase_if(audit_.value().unread, [&](const LogObject& own) { return own.tag == log.tag; });
    if (is_intact) Extend(audit_.value().restorable, log);
  });
}

// Performs one reread. A pass rereads the log objects of the chain, and then its full backup.
void Auditor::Reread() {
  Audit& audit = audit_.value();
  --audit.rereads_left;
  const Interval& chain = audit.chain.value();
  const auto next =
      std::ranges::upper_bound(chain.logs, audit.reread_end, {}, [](const LogObject& log) { return log.last.index; });
  if (!audit.scan && next != chain.logs.end()) {
    // The position does not advance past a lost object, because the next listing may show a replacement for it.
    return ReadLogObject(*next, [this, end = next->last.index](bool is_intact) {
      if (is_intact) audit_.value().reread_end = end;
    });
  }
  if (!audit.scan) audit.scan = std::make_shared<FullScan>(context_, chain.fulls.front(), false);
  Scan();
}

void Auditor::Scan() {
  const std::shared_ptr<FullScan> scan = audit_.value().scan;
  const auto step = [scan](const Bucket& /*bucket*/) { return scan->Step(); };
  Run(read_retries_, step, [this, scan](const Loss& loss) {
    if (loss) OnLost(scan->name(), *loss);
    Audit& audit = audit_.value();
    if (audit.scan != scan || (!loss && scan->objects_left > 0)) return;
    audit.scan.reset();
    audit.reread_end = LogIndex();
    audit.rereads_left = 0;
    if (loss) audit.has_newest_full = false;
  });
}

// An object may be absent because it was merged or has expired, so only the next listing shows whether the chain has a
// gap.
void Auditor::OnLost(const std::string& name, const io::Error& error) {
  Audit& audit = audit_.value();
  if (error.kind == io::ErrorKind::kCorrupt) context_.Log(TraceKind::kWarning, error.detail);
  if (audit.lost.size() == kLostMax) audit.lost.clear();  // the next pass rediscovers the lost objects
  audit.lost.insert(name);
  audit.list_at = Instant();
}

}  // namespace metasrv::archive
