#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>

#include "ctl/history/report.h"
#include "ctl/history/timeline.h"

namespace metasrv::ctl {

// What an entry did to one key, all its operations taken together, and what later entries did.
struct KeyUndo {
  enum class Status : std::uint8_t {
    kPending,   // as the entry left it
    kReverted,  // changed since, to its old value
    kConflict,  // changed since, to something else
  };

  sm::SharedRecord old;
  sm::SharedRecord written;
  std::optional<LogIndex> later = {};  // the first later entry that wrote the key

  // `live`: the key's record in the cluster at `now`.
  [[nodiscard]] Status StatusIn(const std::optional<meta::SeqV>& live, WallMillis now) const;
  // Adds what gives `key` its old value and expiry, on the condition that its seq is still `live_seq`.
  void AddTo(meta::TxnRequest& transaction, const std::string& key, std::uint64_t live_seq) const;
};

// Whether both are the result of one write. Two clusters may use a seq for different ones.
[[nodiscard]] bool IsSameWrite(const meta::SeqV& a, const meta::SeqV& b);

// All that the timeline says about undoing one entry. Holds the old and new values of its keys.
struct UndoPlan {
  // Replays from before the entry to the end of the timeline. An old record that has expired by `now` counts as absent.
  [[nodiscard]] static std::expected<UndoPlan, std::string> Make(Timeline& timeline, LogIndex index, WallMillis now);

  EntryStamp entry = {};
  std::map<std::string, KeyUndo> keys = {};
  std::map<LogIndex, EntryStamp> later_entries = {};  // the first few that wrote one of the keys
  std::uint64_t later_count = 0;
  // Some records at the end of the timeline, by which the cluster can be recognized.
  std::map<std::string, meta::SeqV> samples = {};
  std::map<NodeId, meta::Node> nodes = {};
};

}  // namespace metasrv::ctl
