#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ctl/offline/history/databend_rules.h"
#include "ctl/offline/history/undo_plan.h"

namespace metasrv::ctl {

// Builds an UndoPlan during a replay. The removal of an expired record is not a client's write, so it is neither undone
// nor a conflict. Links are no part of the plan, because the server derives them from the bindings.
class Planner {
 public:
  // `selection` and `names` must outlive the planner. `names` follows the replay.
  Planner(const UndoSelection& selection, const Names& names, const UndoPlan::Limits& limits)
      : selection_(selection), names_(names), limits_(limits) {}

  // Must be called for each entry from the first selected one on. The selection's object and prefix narrow that entry.
  void Add(const archive::TimedEntry& entry, const sm::Applied& applied, bool is_selected);
  // Returns the entries for which `is_selected` was set.
  [[nodiscard]] const std::vector<LogIndex>& selected() const { return selected_; }
  // `state` is that at the end of the timeline. `statement` is the one that was selected, or null for a range.
  [[nodiscard]] Refusable<UndoPlan> Finish(const sm::Reader& state, const Statement* statement) &&;

 private:
  [[nodiscard]] bool IsOverLimit() const { return bytes_ + owners_.bytes() > limits_.bytes_max; }
  bool ChangesSelectedObject(const archive::TimedEntry& entry, const sm::Applied& applied);
  void TakeSelected(const archive::TimedEntry& entry, const sm::Applied& applied);
  void TakeOther(const archive::TimedEntry& entry, const sm::Applied& applied);
  void TakeChange(const KeyChange& change, WriteTraits traits, WallMillis time);
  void TakeExpiry(const KeyChange& change, const archive::TimedEntry& entry);
  void NoteEnded(const KeyChange& change);
  void NoteLeftOut(const KeyChange& change);
  void NoteDeletedRecord(const KeyChange& change);
  void NoteNeeds(const KeyChange& change, const archive::TimedEntry& entry);
  // Returns null unless the plan reverts the key so far.
  KeyUndo* FindRevertible(const std::string& key);

  [[nodiscard]] Refusable<> CheckIsWhole() const;
  [[nodiscard]] Refusable<> CheckIsUnambiguous() const;
  [[nodiscard]] Refusal RefuseUnknown(const std::string& because) const;
  bool IsWithoutEffect(const KeyUndo& undo);
  void AddWarning(const std::string& key, const KeyUndo& undo);
  void TakeDependents();
  void TakeSamples(const sm::Reader& state);

  const UndoSelection& selection_;
  const Names& names_;
  const UndoPlan::Limits limits_;
  UndoPlan plan_;
  std::vector<LogIndex> selected_;
  OwnerFinder owners_;
  std::set<std::uint64_t> outliving_ids_;  // of the owners that an expiry has removed, and that the undo brings back
  std::string obstacle_;                   // why no plan can be made
  std::set<ObjectName> selected_objects_;  // the first two that UndoFilter::object has selected
  // The entry that added each dependency, by the pair of the dependent key and the key that it needs.
  std::map<std::pair<std::string, std::string>, EntryStamp> needs_;
  std::optional<LogIndex> oldest_;  // the first entry that was replayed
  std::uint64_t bytes_ = 0;
};

}  // namespace metasrv::ctl
