#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "archive/log_object.h"
#include "ctl/offline/history/entry_events.h"
#include "sm/store.h"

namespace metasrv::ctl {

// The log entries of one SQL statement, or of one write of another client. `history` shows it, and `undo` takes it.
struct Statement {
  // Why the log leaves open where the statement begins or ends.
  struct Doubt {
    enum class Kind : std::uint8_t {
      kSharedLock,     // Its table lock also encloses the commit of entry `other`.
      kFilledColumn,   // It may only fill the column that entry `other` has added.
      kReplacedOwner,  // It and entry `other` replace a function and its owner, as one statement or two can.
      kLate,           // It and entry `other` would be one statement, but they are too far apart.
      kUnfinished,     // It has not ended where the history does.
      kBeforeBase,     // It has begun before the replay.
    };

    Kind kind;
    LogIndex other = {};
    std::string earlier_snapshot_time = {};  // of the table before entry `other`, if that is an earlier commit
  };

  std::vector<LogIndex> entries = {};  // ascending; only those with a write that `undo` reverts
  std::string query_id = {};           // from the origin of the entries, or from the record of their lock
  std::string sql_user = {};           // from the record of their lock
  bool has_origin_id = false;          // The entries carry `query_id` themselves.
  std::optional<Doubt> doubt = {};
};
using StatementRef = std::shared_ptr<const Statement>;

// Assigns each entry of a replay to its statement. This is the only definition of a statement (history.md).
//
// Entries with a query id belong together. A connection says nothing, because the sessions of a query node share their
// connections. Without a query id, an entry is a statement of its own, unless it continues what the last statement on
// the same object has left open: a commit under its table lock, its owner, or its copied files.
//
// A statement grows while the replay goes on. The finder forgets one with a query id when no caller holds it any more.
class StatementFinder {
 public:
  // The finder keeps the statement with the id `wanted_query`, if that is given.
  explicit StatementFinder(std::string wanted_query = {}) : wanted_query_(std::move(wanted_query)) {}

  void OnBase(const sm::Reader& state);
  // Must be called for each entry, in log order. Returns null if the entry has no write that `undo` reverts.
  StatementRef Add(const archive::TimedEntry& entry, const sm::Applied& applied);
  // Must be called at the end of the replay. A lock that has not expired at `now` is still held.
  void Finish(WallMillis now);

  // Returns null if no statement has the wanted query id.
  [[nodiscard]] StatementRef wanted() const { return wanted_; }

 private:
  using Ref = std::shared_ptr<Statement>;
  using DoubtKind = Statement::Doubt::Kind;

  // What the last statement on an object has left open.
  struct Open {
    enum class Stage : std::uint8_t {
      kCreated,       // Its owner follows.
      kHidden,        // CREATE TABLE … AS: the owner, the commit and the name follow.
      kReplaced,      // Its owner is written again, unless the statement was an ALTER.
      kDropped,       // The removal of its owner follows, and with ALL an empty commit and that of its copied files.
      kDisowned,      // Its drop follows.
      kHandedOver,    // A role's objects have gone to the administrator, and its drop follows.
      kEmptied,       // TRUNCATE goes on to remove its copied files.
      kColumnToFill,  // A commit under a lock fills the new column.
    };

    Stage stage;
    Ref statement;
    WallMillis time;
    std::string snapshot_time = {};  // of the table before that statement
  };

  struct Lock {
    LockRecord record;
    bool is_inherited = false;       // The replay has begun after it was requested.
    Ref own = nullptr;               // the statement that certainly holds it
    Ref last = nullptr;              // the statement of the last commit that it encloses
    std::string snapshot_time = {};  // of the table before that statement
    std::uint32_t commits = 0;
    bool has_only_appends = true;
  };
  struct TableLocks {
    // Returns whether the holder of `lock` has also made the last commit under an earlier lock.
    [[nodiscard]] bool HasCommitted(const Lock& lock) const {
      return last_holder != nullptr && !lock.record.query_id.empty() && last_holder->query_id == lock.record.query_id;
    }

    std::map<std::uint64_t, Lock> queue;  // by revision; the first one holds the lock
    Ref last_holder;                      // RECLUSTER FINAL takes the lock again for each round
  };

  [[nodiscard]] Ref WithQueryId(const std::string& id);
  void Register(const Ref& statement);
  void Attribute(const Ref& statement, const LockRecord& lock);
  [[nodiscard]] Lock* HolderOf(const std::string& table);
  void ChangeLock(const LockChange& change);

  [[nodiscard]] Ref Continued(const EntryEvents& events);
  [[nodiscard]] Ref ContinuedByObject(const ObjectEvent& event, const EntryEvents& events);
  [[nodiscard]] Ref ContinuedByOwner(const OwnerEvent& event, const EntryEvents& events);
  [[nodiscard]] Ref ContinuedByFiles(const std::string& table);
  [[nodiscard]] Ref UnderLock(const ObjectEvent& commit, Lock& lock);
  void LeaveOpen(const EntryEvents& events, const Ref& statement);

  // Returns null unless the object is at one of these stages.
  [[nodiscard]] Open* FindOpen(const std::string& object, std::initializer_list<Open::Stage> stages);
  // Returns the open statement, or a new one with a doubt if that is too long ago.
  [[nodiscard]] Ref JoinIfPrompt(const Open& open);
  // Returns a new statement. Both it and the open one get the doubt.
  [[nodiscard]] Ref BesideInDoubt(const Open& open, DoubtKind kind) const;

  const std::string wanted_query_;
  Ref wanted_;
  std::unordered_map<std::string, std::weak_ptr<Statement>> by_query_;
  std::size_t queries_until_sweep_ = 0;
  std::unordered_map<std::string, Open> open_;         // by the object's main key
  std::unordered_map<std::string, TableLocks> locks_;  // by the table's main key
  LogIndex index_;                                     // of the current entry
  WallMillis time_;
};

// Returns why the bounds of a statement with this doubt are uncertain, as a clause.
[[nodiscard]] std::string DoubtText(const Statement::Doubt& doubt);

}  // namespace metasrv::ctl
