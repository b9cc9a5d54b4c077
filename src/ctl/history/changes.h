#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/time.h"
#include "consensus/types.h"
#include "ctl/catalog/object_filter.h"
#include "log.pb.h"
#include "sm/applied.h"

namespace metasrv::ctl {

// One key, or all keys with a prefix.
struct KeyFilter {
  std::string text = {};
  bool is_prefix = true;

  [[nodiscard]] bool Matches(std::string_view key) const { return is_prefix ? key.starts_with(text) : key == text; }
  // Returns whether some key matches both filters.
  [[nodiscard]] bool Overlaps(const KeyFilter& other) const { return Matches(other.text) || other.Matches(text); }
};

// Null means that the key has no record.
using DecodedRecord = std::shared_ptr<const meta::SeqV>;

// An sm::Change with its records decoded.
struct KeyChange {
  std::string key;
  DecodedRecord before;
  DecodedRecord after;
};

// Visits the changes that an entry has made to `keys`, in order. A key may be visited more than once.
void VisitChanges(const sm::Applied& applied, const KeyFilter& keys,
                  const std::function<void(const KeyChange&)>& visit);

// Moves the moment of `names` to the end of this entry.
void FollowNames(const sm::Applied& applied, Names& names);
// Returns the object that `filter` selects in the old or the new record of a change, or nullopt.
[[nodiscard]] std::optional<ObjectName> SelectedObject(const ObjectFilter& filter, const KeyChange& change,
                                                       const Names& names);

// Visits the writes that `command` requests in any of its branches. `value` is null for a deletion, or if the command
// does not contain the value.
using WriteVisitor = std::function<void(const KeyFilter& target, bool is_delete, const std::string* value)>;
void VisitRequestedWrites(const pb::Command& command, const KeyFilter& keys, const WriteVisitor& visit);

// Compares the data and the expiry, and ignores the seq.
[[nodiscard]] bool IsSameValue(const meta::SeqV* a, const meta::SeqV* b);
[[nodiscard]] bool HasExpired(const meta::SeqV& record, WallMillis now);
// Returns whether the change only removes a record that had expired before `time`, the time of its entry.
[[nodiscard]] bool IsExpiry(const KeyChange& change, WallMillis time);

// Returns the entry's command, or an empty command if the entry has none that can be parsed.
[[nodiscard]] pb::Command CommandIn(const Entry& entry);

}  // namespace metasrv::ctl
