#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ctl/offline/history/changes.h"
#include "ctl/offline/history/owner_finder.h"
#include "ctl/offline/history/refusal.h"
#include "ctl/offline/history/report.h"
#include "ctl/offline/history/statement.h"
#include "ctl/offline/history/undo_selection.h"
#include "ctl/offline/sources/timeline.h"

namespace metasrv::ctl {

// The net effect of the selected entries on one key, and what the other entries have done to that key since.
struct KeyUndo {
  enum class Status : std::uint8_t {
    kPending,   // the key has the value that the selected entries left
    kReverted,  // the key already has its old value
    kConflict,  // another write has contributed to the key's value
  };

  DecodedRecord old;                      // the record before the selected entries
  DecodedRecord written;                  // the record after the selected entries
  std::optional<LogIndex> later = {};     // the first unselected entry that changed the value
  std::optional<LogIndex> latest = {};    // the last such entry
  std::optional<LogIndex> repeated = {};  // the first unselected entry that wrote the key, even unchanged
  // For a fence record (see IsFence) of an object that the undo removes: its seq at the end of the timeline. Another
  // seq in the running cluster means that the object's content has changed since.
  std::optional<std::uint64_t> fence_seq = {};
  std::optional<ObjectName> object = {};  // with its name after the last selected entry that wrote the key
  bool is_interleaved = false;            // A selected entry has built on the change by entry `later`.
  bool is_counter = false;                // A selected entry has incremented the key.
  bool is_revertible = false;             // A finished plan has only revertible keys.
  bool is_vacuumed = false;               // A selected entry has deleted the record of a dropped table or database.
  bool is_flashed_back = false;           // The table has returned to a snapshot before that of `old`.
  // The record is an owner that expires, and it still has targets at the end of the timeline.
  bool expires_with_targets = false;

  // Returns whether the selected entries have left the old value and ids, so that only the seq has changed.
  [[nodiscard]] bool IsRewrite() const;
  // Compares only values. `live` is the key's record in the running cluster at `now`, or null if the key is absent.
  [[nodiscard]] Status StatusIn(const meta::SeqV* live, WallMillis now) const;
};

// Everything that a replay of the timeline reveals about undoing the selected entries. The plan holds the old and new
// values of their keys in memory.
struct UndoPlan {
  struct Limits {
    WallMillis now;                        // an old record that has expired by this time counts as absent
    std::uint64_t bytes_max = UINT64_MAX;  // the memory limit for the plan's keys and values
  };

  std::string name = {};      // that of the selection
  bool is_statement = false;  // INDEX or --query has selected the entries, and not a range.
  std::optional<Statement::Doubt> doubt = {};
  std::vector<EntryStamp> entries = {};  // the first few selected entries that changed a key
  std::uint64_t entry_count = 0;
  std::map<std::string, KeyUndo> keys = {};
  PastOwners owners = {};                            // those of the old and the written records
  std::uint64_t kept_writes = 0;                     // the number of written keys that are not revertible
  std::map<std::string, std::string> warnings = {};  // by key
  std::vector<EntryStamp> later_entries = {};        // the first few unselected entries that changed one of `keys`
  std::uint64_t later_count = 0;
  // A record that an unselected entry has written since, and that depends on an object which the undo would remove.
  struct Dependent {
    std::string key;
    std::optional<ObjectName> object;
    std::string needs;
    EntryStamp entry;
  };
  std::vector<Dependent> dependents = {};      // oldest first
  std::set<std::string> deleted_records = {};  // the records of objects that were deleted by or after the entries
  std::map<std::string, ObjectName> present_names = {};  // for those of `keys` that are tables or names
  // A sample of the records at the end of the timeline, which is used to recognize the running cluster.
  std::map<std::string, meta::SeqV> samples = {};
  std::map<NodeId, meta::Node> nodes = {};
};

// Returns half of the available memory, or no limit if the memory is unknown.
[[nodiscard]] std::uint64_t PlanBytesMax(const io::SystemMemory& memory);

struct ReplayedPlan {
  UndoPlan plan;
  std::unique_ptr<restore::TempState> state;  // at the end of the timeline
};

// Replays from before the selected entries to the end of the timeline.
// Requires: timeline.SelectUpToPresent(selection.last) has been called.
[[nodiscard]] Refusable<ReplayedPlan> PlanUndo(Timeline& timeline, const UndoSelection& selection,
                                               const UndoPlan::Limits& limits);

}  // namespace metasrv::ctl
