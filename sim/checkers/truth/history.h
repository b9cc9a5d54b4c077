#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "consensus/types.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/log_matching.h"
#include "sim/checkers/invariants/watch_history.h"
#include "sim/checkers/seq_reuse.h"
#include "sim/model/model.h"
#include "sim/storage/observed_state_store.h"
#include "sm/machine.h"
#include "sm/mem_store.h"

namespace metasrv::sim {

inline constexpr Property kModelAgrees = {
    "the state machine follows its specification",
    "Every applied entry answers and changes what the reference model answers and changes.", "kv-semantics.md §1-§9"};

inline constexpr Property kLogTime = {"log time never goes back",
                                      "No entry carries a smaller time than an entry before it.", "kv-semantics.md §2"};

// The records, seq and node table among the rows of a state.
[[nodiscard]] ModelState ModelStateOf(const sm::PersistentMap& rows);

// The one history that all nodes must share: the applied entries in log order, executed once by the reference model and
// once, entry by entry, by a replica of the production state machine that never crashes.
class History : public WatchReference {
 public:
  struct Step {
    LogId id;
    std::uint64_t token = 0;     // of the client operation, 0 for none
    std::uint64_t log_time = 0;  // in milliseconds, of the last entry so far that has one
    pb::AppliedState reply;
    std::uint64_t changes_hash = 0;
    std::uint64_t row_sum = 0;  // over all rows of the state after this entry
    std::size_t writes = 0;     // changes besides those of the sweep
    std::vector<ModelChange> changes;
    std::vector<std::uint64_t> ttls;    // those of its command; see TtlsOf
    bool is_forgotten_repeat = false;   // as in ModelStep
    bool needs_cascade_switch = false;  // Its command has a cascade operation.
  };
  // The record a key had after `end` entries, for the entries that changed it.
  struct Version {
    LogIndex end;
    std::optional<meta::SeqV> record;
  };
  // Told of every new step, in order.
  using Listener = std::function<void(const Step& step)>;
  // What the client of that entry sent; null if that is not known.
  using RequestOf = std::function<const pb::Command*(const Step& step)>;
  using TokenOf = std::function<std::uint64_t(const pb::Command&)>;

  // `stored` knows every entry that any node stored; outlives this.
  History(const LogMatching& stored, TokenOf token_of, Verdict& verdict);

  void SetListener(Listener listener) { listener_ = std::move(listener); }
  void SetRequests(RequestOf request_of) { request_of_ = std::move(request_of); }

  // The history goes on from a state that was imported: these rows, after the entries up to `applied`. The entries
  // before `import_point` change neither members nor nodes. Once, before anything else.
  void StartFrom(const sm::PersistentMap& rows, const std::optional<LogId>& applied, LogIndex import_point);

  // See SeqReuse::StartAfter.
  void StartAfter(IssuedSeqs original, Term imported) { seqs_.StartAfter(original, imported); }

  // Some node has applied the entries up to and including `last`.
  void AdvanceTo(LogId last);

  // The first entry that is known: the last one of the state that it was started from, or 0.
  [[nodiscard]] LogIndex begin() const { return begin_; }
  // The entry is part of that state, so its effects are not known.
  [[nodiscard]] bool IsImported(LogIndex index) const { return index < imported_end_; }
  [[nodiscard]] LogIndex import_point() const { return import_point_; }
  // The number of applied entries.
  [[nodiscard]] LogIndex end() const override { return LogIndex(begin_.value() + steps_.size()); }
  // Requires: begin() <= index < end().
  [[nodiscard]] const Step& At(LogIndex index) const { return steps_[index.value() - begin_.value()]; }

  // The record of `key` after `end` entries, expired or not.
  [[nodiscard]] std::optional<meta::SeqV> RecordAt(const std::string& key, LogIndex end) const;
  // All records with `prefix` after `end` entries, by key.
  [[nodiscard]] std::vector<std::pair<std::string, meta::SeqV>> ListAt(const std::string& prefix, LogIndex end) const;
  [[nodiscard]] const std::vector<ModelChange>& ChangesOf(LogIndex index) const override { return At(index).changes; }
  [[nodiscard]] std::vector<std::pair<std::string, meta::SeqV>> RecordsAt(LogIndex end) const override {
    return ListAt("", end);
  }
  // Returns the features that are on after `end` entries.
  [[nodiscard]] const std::set<std::string>& FeaturesAt(LogIndex end) const;
  // The node table after all applied entries.
  [[nodiscard]] std::map<NodeId, meta::Node> Nodes() const;
  [[nodiscard]] const IssuedSeqs& issued_seqs() const { return seqs_.issued(); }
  [[nodiscard]] const Model& model() const { return model_; }
  // The rows after all applied entries. Their sum is that of every node's rows.
  [[nodiscard]] const sm::Reader& rows() const { return rows_; }
  // Records that an entry's time removed.
  [[nodiscard]] std::uint64_t expired_count() const { return expired_count_; }
  // Every key that ever had a record, with all its versions.
  [[nodiscard]] const std::map<std::string, std::vector<Version>>& versions() const { return versions_; }

 private:
  void Execute(const Entry& entry);
  void CompareWithModel(const LogId& id, const ModelStep& expected, const sm::Applied& actual);
  void CheckTime(const LogId& id, const pb::Command& command);

  const LogMatching& stored_;
  TokenOf token_of_;
  Verdict& verdict_;
  Listener listener_;
  RequestOf request_of_;
  LogIndex begin_;  // of steps_; more than 0 after StartFrom
  LogIndex imported_end_;
  LogIndex import_point_;
  std::vector<Step> steps_;
  std::map<std::string, std::vector<Version>> versions_;
  // The features from this many entries on.
  std::map<LogIndex, std::set<std::string>> features_ = {{LogIndex(0), {}}};
  Model model_;
  SeqReuse seqs_{verdict_};
  sm::MemStore rows_;
  ObservedStateStore replica_store_;
  sm::Machine replica_;
  std::uint64_t log_time_ = 0;
  std::uint64_t expired_count_ = 0;
};

// Returns all changes of an entry, also of a bulk entry, in the model's form.
[[nodiscard]] std::vector<ModelChange> ModelChangesOf(const sm::Applied& applied);

// A hash over all changes, in order.
[[nodiscard]] std::uint64_t ChangesHash(const sm::Applied& applied);

}  // namespace metasrv::sim
