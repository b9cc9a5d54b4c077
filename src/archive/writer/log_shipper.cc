#include "archive/writer/log_shipper.h"

#include <algorithm>
#include <utility>

#include "archive/knobs.h"
#include "archive/requests.h"
#include "archive/writer/ancestry.h"
#include "common/check.h"
#include "common/result.h"
#include "node/wire.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::archive {
namespace {

WallMillis TimeOf(const Entry& entry) {
  return WallMillis(entry.kind == EntryKind::kNormal ? sm::PeekTime(*entry.payload).value_or(0) : 0);
}

std::uint64_t SeqFloorOf(const Entry& entry) {
  pb::Command command;
  return entry.kind == EntryKind::kNormal && sm::ParseCommand(*entry.payload, command) ? command.seq_floor() : 0;
}

// FindCommand gives up after this many entries. Entries without a command occur singly, or a few in a row after an
// election.
constexpr int kEntriesWithoutCommandMax = 64;

std::unexpected<io::Error> WouldBeUnencrypted(const HistoryId& encrypted) {
  return std::unexpected(io::Error{
      io::ErrorKind::kIncompatible,
      "history " + ShortName(encrypted) + " is encrypted, and this node has no key, so it uploads nothing. Set " +
          "backup.key_file; to archive in plain text from now on, set backup.url to an empty place"});
}

Cursor CursorAt(const Head& head) {
  Cursor cursor{head.history, head.tail().value(), head.log_end.has_value()};
  if (!cursor.is_log_object) cursor.last.time = WallMillis();
  return cursor;
}

// Returns a cursor in the history of `next` that starts at the end of `old`. The new key's log thus begins where the
// old key's log ends, and a reader with both keys misses no entry.
Cursor CursorAfterRekey(const Head& old, const Cursor& next) { return {next.history, CursorAt(old).last, false}; }

// Retention keeps the newest merged object, so the log of a history can end before its oldest full backup. No restore
// needs the entries in between. A node that has purged them therefore continues from that backup.
Head WithoutExpiredLog(Head head, const std::optional<LogId>& purged) {
  if (head.log_end && head.first_full && purged &&
      head.log_end->index < std::min(purged->index, head.first_full->index))
    head.log_end.reset();
  return head;
}

}  // namespace

// Attach first performs a linearizable read. After it, this node has applied every entry that any leader had archived
// when `head` was listed. A deposed leader fails the read, instead of mistaking its successor's entries for a
// divergence.
void LogShipper::Attach(ClusterId cluster, const std::optional<Head>& head, Attached done) {
  context_.env.node.Read(
      context_.lifetime.Guard([this, cluster, head, done = std::move(done)](const node::ReadResult& read) {
        if (read.status != node::ReadStatus::kReady) return done(std::nullopt);
        const std::optional<LogId> purged = context_.env.node.status().raft.purged;
        AttachConfirmed(cluster, head ? std::optional(WithoutExpiredLog(*head, purged)) : std::nullopt, done);
      }));
}

void LogShipper::AttachConfirmed(ClusterId cluster, const std::optional<Head>& head, const Attached& done) {
  if (!context_.env.node.status().last_applied) return done(std::nullopt);
  if (!head) return BeginCluster(cluster, done);
  if (head->history.key_id && !context_.env.bucket.key) return done(WouldBeUnencrypted(head->history));
  // A leader that began a history for a new key may have stored no complete object in it, not even the entries since
  // the end of the previous history.
  if (!head->tail() && head->history.reason == Reason::kRekey) return AttachAfterGap(*head, done);
  if (!head->tail()) return done(NewHistory(cluster, head, head->history.reason));
  Compare(*head, done, [this, cluster, head, done](std::optional<Reason> reason) {
    if (reason == Reason::kGap) return AttachAfterGap(*head, done);
    if (reason) return BeginAfterLoss(*head, head->tail().value(), done);
    if (head->history.key_id == context_.env.bucket.key_id()) return done(CursorAt(*head));
    done(CursorAfterRekey(*head, NewHistory(cluster, head, Reason::kRekey)));
  });
}

// Returns a job that stores the Replacement for the history `ordinal`, if this node's state is restored in place.
auto LogShipper::RecordReplacement(ClusterId cluster, std::uint32_t ordinal) const {
  const node::Node& node = context_.env.node;
  return [cluster, ordinal, time = node.status().next_log_time, state = node.LocalState().value(), leader = node.id(),
          address = node.raft_address()](const Bucket& bucket) -> io::Result<void> {
    if (!IsRestoredInPlace(*state, leader, address)) return {};
    return bucket.store.Put(NameOf(Replacement{cluster, time, SeqBeforeOwnWrites(*state), ordinal}), "");
  };
}

void LogShipper::BeginCluster(ClusterId cluster, const Attached& done) {
  const auto store = [cluster, time = context_.env.node.status().next_log_time,
                      state = context_.env.node.LocalState().value(),
                      record_replacement = RecordReplacement(cluster, 1)](const Bucket& bucket) -> io::Result<void> {
    // All clusters are searched for an encrypted history, because a restored cluster has a new id.
    ASSIGN_OR_RETURN(const auto encrypted, bucket.key ? std::optional<HistoryId>() : FindEncrypted(bucket.store));
    if (encrypted) return WouldBeUnencrypted(*encrypted);
    ASSIGN_OR_RETURN(const auto parent, FindParent(bucket.store, *state));
    RETURN_IF_ERROR(bucket.store.Put(NameOf(Origin{cluster, time, SeqBeforeOwnWrites(*state), parent}), ""));
    return record_replacement(bucket);
  };
  context_.Run(context_.env.log_thread, store, [this, cluster, done](const io::Result<void>& stored) {
    if (!stored) return done(std::unexpected(stored.error()));
    done(NewHistory(cluster, std::nullopt, Reason::kFirst));
  });
}

// The raise precedes the new history, because no later leader would notice the loss. If a raise is still due, the state
// is a fresh import that has derived the id of its predecessor, and its first write raises the seq.
void LogShipper::BeginAfterLoss(const Head& head, const Mark& lost, const Attached& done) {
  const auto begin = [this, head, done] { done(NewHistory(head.history.cluster, head, Reason::kDiverged)); };
  if (!context_.env.node.status().is_seq_raise_due) {
    return context_.env.node.RaiseSeq(
        Seq(lost.seq), context_.lifetime.Guard(
                           [begin, done](const node::Outcome& raised) { raised.ok() ? begin() : done(std::nullopt); }));
  }
  context_.Run(
      context_.env.log_thread, RecordReplacement(head.history.cluster, head.history.ordinal + 1),
      [begin, done](const io::Result<void>& stored) { stored ? begin() : done(std::unexpected(stored.error())); });
}

void LogShipper::Compare(const Head& head, const Attached& fail, const Compared& done) {
  const Mark tail = head.tail().value();
  const node::NodeStatus status = context_.env.node.status();
  // The seq of one log never falls, so this test needs no entry, and also holds behind a gap.
  if (status.last_seq < tail.seq) return done(Reason::kDiverged);
  if (status.raft.purged && status.raft.purged->index > tail.index) return done(Reason::kGap);
  CompareMark(tail, head.log_end.has_value(), [this, head, fail, done](std::optional<Reason> reason) {
    // A log object has no time if no command has followed the full backup at which its history's log begins.
    const bool is_identified = head.log_end && head.log_end->time != WallMillis();
    if (!reason && head.last_full && (!is_identified || head.last_full->index > head.log_end->index))
      return CompareNewestFull(head, fail, done);
    done(reason);
  });
}

// The name of a full backup has the time at which it was taken, which only bounds that of its last command. The exact
// time is in the backup. If that is corrupt or has another key, the bound is the only evidence.
void LogShipper::CompareNewestFull(const Head& head, const Attached& fail, const Compared& done) {
  struct Stored {
    WallMillis time;      // of the backup's last command
    LogIndex import_end;  // of this node's state
  };
  const Mark full = head.last_full.value();
  const auto read = [history = head.history, full,
                     state = context_.env.node.LocalState().value()](const Bucket& bucket) -> io::Result<Stored> {
    ASSIGN_OR_RETURN(const auto objects, ListFullFolder(bucket.store, history));
    const std::vector<FullBackup> fulls = CompleteFullBackups(objects);
    const auto found = std::ranges::find(fulls, full, &FullBackup::at);
    if (found == fulls.end()) return std::unexpected(io::Error{io::ErrorKind::kNotFound, "the full backup is gone"});
    ASSIGN_OR_RETURN(const WallMillis time, ReadLogTime(bucket, *found));
    return Stored{time, LogIndex(sm::ReadImport(*state).log_end())};
  };
  const Mark end = head.log_end && head.log_end->index > full.index ? *head.log_end : full;
  context_.Run(context_.env.log_thread, read, [this, full, end, fail, done](const io::Result<Stored>& stored) {
    if (!stored) {
      const bool is_unreadable = IsLost(stored.error()) || stored.error().kind == io::ErrorKind::kIncompatible;
      return is_unreadable ? CompareMark(full, false, done) : fail(std::unexpected(stored.error()));
    }
    const auto decide = [this, import_end = stored->import_end, done](std::optional<Reason> reason) {
      // A node that has purged nothing since its import misses no command: the last one precedes the import.
      const bool has_whole_log = EndOf(context_.env.node.status().raft.purged) <= import_end;
      done(reason == Reason::kGap && has_whole_log ? std::nullopt : reason);
    };
    CompareMark({end.index, end.term, stored->time, end.seq}, true, decide);
  });
}

// The log time is compared as well as the term, because terms repeat after all disks have been rolled back, but the
// timestamps of commands do not. A raise of the seq has no timestamp, and shows in the mark's seq instead.
void LogShipper::CompareMark(const Mark& mark, bool is_exact, const Compared& done) {
  if (mark.index >= EndOf(context_.env.node.status().last_applied)) return done(Reason::kDiverged);
  const auto on_read = [this, mark, is_exact, done](const std::vector<Entry>& own) {
    const std::optional<LogId> id = own.empty() ? context_.env.node.status().raft.purged : own.front().id;
    if (id && id->index == mark.index && id->term != mark.term) return done(Reason::kDiverged);
    FindCommand(mark.index, [mark, is_exact, done](const LastCommand& command) {
      if (command.seq_floor > mark.seq) return done(Reason::kDiverged);
      if (mark.time == WallMillis()) return done(std::nullopt);
      // A purged command proves nothing, so the node must not continue a history that may be another one.
      if (is_exact && command.time == WallMillis()) return done(Reason::kGap);
      const bool matches = is_exact ? command.time == mark.time : command.time <= mark.time;
      done(matches ? std::nullopt : std::optional(Reason::kDiverged));
    });
  };
  context_.env.node.ReadApplied(mark.index, 1, 1, context_.lifetime.Guard(on_read));
}

void LogShipper::FindCommand(LogIndex index, const Found& done) {
  FindCommand({.index = index}, kEntriesWithoutCommandMax, done);
}

void LogShipper::FindCommand(LastCommand candidate, int count, const Found& done) {
  const auto on_read = [this, candidate, count, done](const std::vector<Entry>& own) {
    if (own.empty()) return done(candidate);
    if (const WallMillis time = TimeOf(own.front()); time != WallMillis())
      return done({candidate.index, time, candidate.seq_floor});
    const std::uint64_t seq_floor = std::max(candidate.seq_floor, SeqFloorOf(own.front()));
    if (count == 1 || candidate.index == LogIndex()) return done({.index = candidate.index, .seq_floor = seq_floor});
    FindCommand({.index = candidate.index.Prev(), .seq_floor = seq_floor}, count - 1, done);
  };
  context_.env.node.ReadApplied(candidate.index, 1, 1, context_.lifetime.Guard(on_read));
}

// Handles an apparent gap after the newest history. A deposed leader's new history may appear after its successor has
// continued an older history and purged the entries archived there. No entry is missing in that case: this node
// completes the older history, and begins the next one where the older one ends.
void LogShipper::AttachAfterGap(const Head& head, const Attached& done) {
  const ClusterId cluster = head.history.cluster;
  const auto on_found = [this, cluster, head, done](const io::Result<std::optional<Head>>& found) {
    if (!found) return done(std::nullopt);
    const Head furthest = found->value_or(head);
    if (!furthest.tail()) return done(NewHistory(cluster, head, head.history.reason));
    Compare(furthest, done, [this, cluster, head, furthest, done](std::optional<Reason> reason) {
      if (reason == Reason::kDiverged) return BeginAfterLoss(head, furthest.tail().value(), done);
      // An archive begins with its first full backup, so entries that are missing before that backup are no gap.
      const bool has_begun = head.history.reason != Reason::kFirst || head.last_full || furthest.last_full;
      if (reason) return done(NewHistory(cluster, head, has_begun ? Reason::kGap : Reason::kFirst));
      const auto key_id = context_.env.bucket.key_id();
      const bool has_one_key = head.history.key_id == key_id && furthest.history.key_id == key_id;
      const Cursor next = NewHistory(cluster, head, has_one_key ? head.history.reason : Reason::kRekey);
      if (furthest.history.key_id == key_id) return ShipAndAttach(CursorAt(furthest), next, done);
      done(CursorAfterRekey(furthest, next));
    });
  };
  context_.Run(
      context_.env.log_thread, [cluster](const Bucket& bucket) { return FindFurthest(bucket.store, cluster); },
      on_found);
}

void LogShipper::ShipAndAttach(const Cursor& from, const Cursor& next, const Attached& done) {
  if (from.last.index >= next.last.index) return done(next);
  Ship(from, next.last.index, [this, next, done](const io::Result<Shipped>& shipped) {
    if (!shipped || !shipped->cursor) return done(std::nullopt);
    ShipAndAttach(*shipped->cursor, next, done);
  });
}

Cursor LogShipper::NewHistory(ClusterId cluster, const std::optional<Head>& head, Reason reason) {
  const LogId last = context_.env.node.status().last_applied.value();
  const HistoryId history{cluster, head ? head->history.ordinal + 1 : 1,
                          static_cast<std::uint32_t>(context_.random.Next()), reason, context_.env.bucket.key_id()};
  return {history, {last.index, last.term, WallMillis(), 0}, false};
}

void LogShipper::Ship(const Cursor& from, LogIndex needed, std::function<void(io::Result<Shipped>)> done) {
  node::NodeStatus status = context_.env.node.status();
  if (EndOf(status.last_applied) <= from.last.index.Next()) return done(Shipped{from, false});
  auto on_read = [this, from, needed, status = std::move(status),
                  done = std::move(done)](std::vector<Entry> entries) mutable {
    if (entries.empty()) return done(Shipped{std::nullopt, false});
    const bool has_more = entries.back().id != status.last_applied;
    while (!has_more && !entries.empty() && entries.back().kind != EntryKind::kNormal &&
           entries.back().id.index > needed) {
      entries.pop_back();
    }
    if (entries.empty()) return done(Shipped{from, false});
    Upload(from, std::move(entries), status, has_more, std::move(done));
  };
  context_.env.node.ReadApplied(from.last.index.Next(), knobs.shipped_entries_max, context_.options.log_object_bytes,
                                context_.lifetime.Guard(std::move(on_read)));
}

// `status` was taken when the entries were read. Unless `has_more` is set, no command was applied after `entries` at
// that time, so its state hash is the hash after `entries`.
void LogShipper::Upload(const Cursor& from, std::vector<Entry> entries, const node::NodeStatus& status, bool has_more,
                        std::function<void(io::Result<Shipped>)> done) {
  const LogId last = entries.back().id;
  CHECK_EQ(entries.front().id.index, from.last.index.Next());
  CHECK_EQ(last.index.value(), from.last.index.value() + entries.size());
  CHECK_LE(entries.size(), kLogObjectEntriesMax);
  LogObject log{from.history,
                entries.front().id.index,
                {last.index, last.term, from.last.time, status.last_seq},
                context_.random.Next()};
  LogContent content{from.last.term, from.last.time, {}, std::nullopt};
  if (!has_more && !status.quarantined) content.state_hash = status.state_hash;
  using Uploaded = io::Result<std::pair<LogObject, std::size_t>>;
  auto upload = [log, content = std::move(content), entries = std::move(entries)](const Bucket& bucket) mutable {
    for (Entry& entry : entries) {
      const WallMillis time = TimeOf(entry);
      log.last.time = std::max(log.last.time, time);
      content.entries.push_back({std::move(entry), time});
    }
    const std::string bytes = EncodeLog(bucket.key, log, std::exchange(content, {}));
    const auto put = bucket.store.Put(NameOf(log), bytes);
    return put ? Uploaded(std::pair(log, bytes.size())) : std::unexpected(put.error());
  };
  context_.Run(context_.env.log_thread, std::move(upload),
               [this, has_more, done = std::move(done)](const Uploaded& uploaded) {
                 if (!uploaded) return done(std::unexpected(uploaded.error()));
                 context_.uploaded_bytes += uploaded->second;
                 const LogObject& object = uploaded->first;
                 done(Shipped{Cursor{object.history, object.last, true}, has_more, object});
               });
}

}  // namespace metasrv::archive
