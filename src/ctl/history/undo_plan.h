#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ctl/history/changes.h"
#include "ctl/history/report.h"
#include "ctl/history/undo_selection.h"
#include "ctl/sources/timeline.h"

namespace metasrv::ctl {

// The net effect of the selected entries on one key, and what other entries did to it.
struct KeyUndo {
  enum class Status : std::uint8_t {
    kPending,   // has the value that the entries left
    kReverted,  // has its old value
    kConflict,  // has a value that another write has contributed to
  };

  DecodedRecord old;
  DecodedRecord written;
  std::optional<LogIndex> later = {};     // the first other entry that changed the value
  std::optional<LogIndex> repeated = {};  // the first other entry that wrote the key, also with the same value
  // The key's seq at the end of the timeline, if a later seq means that the object has got more content.
  std::optional<std::uint64_t> fence_seq = {};
  bool is_interleaved = false;  // a selected entry has built on that change
  bool is_counter = false;      // A selected entry has incremented the key.
  bool is_revertible = false;   // A finished plan has only revertible keys.

  // The entries have written the old value again.
  [[nodiscard]] bool IsRewrite() const;
  // `live`: the key's record in the cluster at `now`, or null.
  [[nodiscard]] Status StatusIn(const meta::SeqV* live, WallMillis now) const;
  // Adds what gives `key` its old value and expiry, on the condition that its seq is still `live_seq`.
  void AddTo(meta::TxnRequest& transaction, const std::string& key, std::uint64_t live_seq) const;
};

// All that the timeline says about undoing some entries. Holds the old and new values of their keys.
struct UndoPlan {
  struct Limits {
    WallMillis now;                        // an old record that has expired by then counts as absent
    std::uint64_t bytes_max = UINT64_MAX;  // of the keys and values
  };

  // Replays from before the entries to the end of the timeline. Requires: Select(selection.last).
  [[nodiscard]] static std::expected<UndoPlan, std::string> Make(Timeline& timeline, const UndoSelection& selection,
                                                                 const Limits& limits);

  std::vector<EntryStamp> entries = {};  // the first few that changed a key
  std::uint64_t entry_count = 0;
  std::map<std::string, KeyUndo> keys = {};
  std::uint64_t kept_writes = 0;                     // that are not revertible
  std::map<std::string, std::string> warnings = {};  // by key
  std::string siblings = {};                         // as Siblings::Text
  std::vector<EntryStamp> later_entries = {};        // the first few that changed one of the keys
  std::uint64_t later_count = 0;
  // Records that other entries have written since, and that need an object which the undo would remove.
  struct Dependent {
    std::string key;
    std::string needs;
    EntryStamp entry;
  };
  std::vector<Dependent> dependents = {};  // oldest first
  // Some records at the end of the timeline, by which the cluster can be recognized.
  std::map<std::string, meta::SeqV> samples = {};
  std::map<NodeId, meta::Node> nodes = {};
};

}  // namespace metasrv::ctl
