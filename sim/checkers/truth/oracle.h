#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "node/client_api.h"
#include "sim/base/verdict.h"
#include "sim/checkers/truth/history.h"

namespace metasrv::sim {

inline constexpr Property kAnsweredOnce = {"answered once",
                                           "Every accepted request is answered exactly once while its node lives.",
                                           "docs/ARCHITECTURE.md, walk 1"};
inline constexpr Property kAckedIsApplied = {"acknowledged means applied",
                                             "A write that was acknowledged is in the shared history, once.",
                                             "docs/ARCHITECTURE.md, walk 1"};
inline constexpr Property kAppliedOnce = {"applied at most once", "No client write enters the log twice.",
                                          "kv-semantics.md §12"};
inline constexpr Property kReplyIsHistory = {
    "answers are the history's",
    "The answer of an acknowledged write is what its entry answers at its place in the log.",
    "docs/internals/simulation.md"};
inline constexpr Property kFailedIsAbsent = {
    "definite failures have no effect", "A write that was answered \"definitely not applied\" is never in the log.",
    "docs/ARCHITECTURE.md, walk 1"};
inline constexpr Property kRealTimeOrder = {"strict serializability",
                                            "An operation that finished before another began comes before it in the "
                                            "log; a read sees everything finished before it "
                                            "began.",
                                            "Herlihy and Wing 1990; docs/internals/simulation.md"};
inline constexpr Property kReadFresh = {"reads are confirmed",
                                        "A read covers every entry that any node had applied when the read began.",
                                        "Ongaro's thesis, §6.4"};
inline constexpr Property kReadValue = {
    "reads show the history", "A read returns exactly the records that the log gives at the index it was served at.",
    "kv-semantics.md §10"};

inline constexpr Property kNamedOnce = {
    "a named write takes effect once",
    "Of all entries with one request id only the first changes anything, and all answer what it answers.",
    "docs/decisions/0020"};

inline constexpr Property kSwitchIsCurrent = {
    "the cascade switch is as current as a read",
    "A cascade operation is admitted only if the switch was on at some moment of its call, and refused for the switch "
    "only if it was off at one.",
    "kv-semantics.md §9"};

// What a client saw in one read.
struct ReadSeen {
  LogIndex applied_end;
  WallMillis now;
  std::optional<LogId> last_applied;  // as the view's own rows say
  std::vector<std::pair<std::string, std::optional<meta::SeqV>>> gets;
  struct List {
    std::string prefix;
    std::uint64_t limit = 0;  // that was asked for; 0: none
    std::vector<std::pair<std::string, meta::SeqV>> items;
  };
  std::vector<List> lists;
  std::optional<std::vector<std::string>> asked_keys = {};  // if the answer names the keys of `gets` itself
};

// Judges what clients are told. Exact, not searched for: every write knows its place in the log and every read the
// place it was served at, so the history only has to be strictly serializable in log order. O(1) per operation besides
// the lookups.
class Oracle {
 public:
  using Token = std::uint64_t;  // names an operation; from 1 upwards

  Oracle(const History& history, Verdict& verdict) : history_(history), verdict_(verdict) {}

  // The first `count` tokens belong to operations of a cluster that is gone. Its backup may hold their entries; nothing
  // is known of how they end. Once, before anything else.
  void StartAfter(std::uint64_t count);
  // As StartAfter, for the operations of `other`, whose cluster lives on. Those that are pending may end here.
  void StartBeside(const Oracle& other);
  // The entries that clients know of, from acknowledged writes and from reads.
  [[nodiscard]] LogIndex finished_end() const { return finished_end_; }
  [[nodiscard]] std::uint64_t begun() const { return operations_.size(); }

  // A client asks for something. `visible_end`: entries that some node has applied by now.
  Token Begin(bool write, LogIndex visible_end);
  // A client names a write by the first attempt, which is `first` itself, or tries it again under that name. Each
  // attempt is an operation of its own.
  void Name(Token attempt, Token first);
  // Entry `index` of the shared history carries the write `token`.
  void OnEntry(Token token, LogIndex index);
  // `trusted`: the answer is the history's; otherwise only its place in the history is judged.
  void OnWriteDone(Token token, const node::Outcome& result, bool trusted = true);
  // The write was refused because cascades are switched off.
  void OnRefusedBySwitch(Token token);
  // An acknowledged write was answered with this JSON. `text_of` tells what that of an entry's reply is.
  void OnReplyText(Token token, const std::string& json,
                   const std::function<std::string(const pb::AppliedState& reply)>& text_of);
  void OnReadDone(Token token, const ReadSeen& seen);
  // A read was answered with the JSON of `Forward`. `seen` has its view, and `asked_keys` or one list without items.
  // Fills in the records of the history, which the text must show.
  void OnReadText(Token token, const std::string& json, ReadSeen& seen);
  // The read was refused; that proves nothing.
  void OnReadFailed(Token token);
  // Another cluster has answered the operation.
  void OnAnsweredElsewhere(Token token) { At(token).state = State::kUnknown; }
  [[nodiscard]] std::optional<LogIndex> EntryOf(Token token) const { return operations_[token - 1].entry; }
  [[nodiscard]] bool HasEntry(Token token) const { return operations_[token - 1].entry.has_value(); }

  struct Counts {
    std::uint64_t acked = 0;
    std::uint64_t failed = 0;
    std::uint64_t unknown = 0;          // answered "unknown" or never
    std::uint64_t unknown_applied = 0;  // of those, the ones whose entry was applied
    std::uint64_t reads = 0;
    std::uint64_t reads_failed = 0;
    std::uint64_t repeats_applied = 0;  // entries of named writes that had taken effect before
  };
  [[nodiscard]] Counts counts() const;
  // Told how each operation ends, when it does.
  using EndListener = std::function<void(Token token, const char* outcome)>;
  void SetEndListener(EndListener listener) { on_end_ = std::move(listener); }
  [[nodiscard]] bool Pending(Token token) const { return operations_[token - 1].state == State::kPending; }

 private:
  enum class State : std::uint8_t { kPending, kAcked, kFailed, kUnknown, kRead, kReadFailed };
  struct Operation {
    bool write = false;
    State state = State::kPending;
    LogIndex floor;        // entries that finished operations stood for when this one began
    LogIndex visible_end;  // at the same moment
    std::optional<LogIndex> entry;
    Token first = 0;                 // of a named write: its first attempt
    std::optional<LogIndex> effect;  // of the first attempt: where any of them took effect
  };

  Operation& At(Token token) { return operations_[token - 1]; }
  // Ends the operation, once.
  bool Finish(Token token, State state);
  // Returns whether the cascade switch may have been as `is_on` says between the call of `token` and `end` entries.
  [[nodiscard]] bool MayHaveMetSwitch(Token token, LogIndex end, bool is_on);
  void OnNamedEntry(Token token, LogIndex index);
  void OnAcked(Token token, const node::Outcome& result, bool trusted);
  void CheckGets(Token token, const ReadSeen& seen);
  void CheckList(Token token, const ReadSeen& seen, const ReadSeen::List& list);

  const History& history_;
  Verdict& verdict_;
  std::vector<Operation> operations_;
  std::uint64_t repeats_applied_ = 0;
  EndListener on_end_;
  LogIndex finished_end_;  // entries that finished operations stand for
};

}  // namespace metasrv::sim
