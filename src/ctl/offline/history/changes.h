#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/time.h"
#include "consensus/types.h"
#include "ctl/offline/catalog/object_filter.h"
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
  // Returns whether `key` is a link that the filter does not ask for by name. Links only repeat the ids of the records.
  [[nodiscard]] bool HidesLink(std::string_view key) const;
};

// Null means that the key has no record.
using DecodedRecord = std::shared_ptr<const meta::SeqV>;

// The id of a record as an owner, and that of its own owner (kv-semantics.md). An absent record has neither.
struct CascadeIds {
  [[nodiscard]] static CascadeIds Of(const meta::SeqV* record);

  std::optional<std::uint64_t> own;
  std::optional<std::uint64_t> owner;

  bool operator==(const CascadeIds&) const = default;
};

// An owner whose removal has deleted its targets.
struct EndedOwner {
  std::string key;
  bool is_by_expiry = false;  // The owner has expired, or an owner above it has.
};

// An sm::Change with its records decoded.
struct KeyChange {
  std::string key;
  DecodedRecord before;
  DecodedRecord after;
  const EndedOwner* taken_by = nullptr;  // set only by VisitTracedChanges, for the duration of the visit
};

// Visits the changes that an entry has made to `keys`, in order. A key may be visited more than once.
void VisitChanges(const sm::Applied& applied, const KeyFilter& keys,
                  const std::function<void(const KeyChange&)>& visit);
// Like VisitChanges, but also finds the owner that has taken a deleted target along. `time` is that of the entry.
void VisitTracedChanges(const sm::Applied& applied, WallMillis time, const KeyFilter& keys,
                        const std::function<void(const KeyChange&)>& visit);

// Moves the moment of `names` to the end of this entry.
void FollowNames(const sm::Applied& applied, Names& names);
// Returns the object that `filter` selects in the old or the new record of a change, or nullopt.
[[nodiscard]] std::optional<ObjectName> SelectedObject(const ObjectFilter& filter, const KeyChange& change,
                                                       const Names& names);
// Returns ObjectFilter::UndecidedBy for the old or the new record of a change.
[[nodiscard]] std::optional<std::string> UndecidedBy(const ObjectFilter& filter, const KeyChange& change,
                                                     const Names& names);

// Visits the writes that `command` requests in any of its branches. `value` is null for a deletion, or if the command
// does not contain the value.
using WriteVisitor = std::function<void(const KeyFilter& target, bool is_delete, const std::string* value)>;
void VisitRequestedWrites(const pb::Command& command, const KeyFilter& keys, const WriteVisitor& visit);

// Compares the data and the expiry, and ignores the seq.
[[nodiscard]] bool IsSameValue(const meta::SeqV* a, const meta::SeqV* b);
// Also compares the cascade ids.
[[nodiscard]] bool IsSameContent(const meta::SeqV* a, const meta::SeqV* b);
[[nodiscard]] bool HasExpired(const meta::SeqV& record, WallMillis now);
// Returns null if the record is absent, or has expired at `now`.
[[nodiscard]] const meta::SeqV* Visible(const DecodedRecord& record, WallMillis now);
// Returns whether the change only removes a record that had expired before `time`, the time of its entry.
[[nodiscard]] bool IsExpiry(const KeyChange& change, WallMillis time);
// Returns whether the entry's client has caused a traced change, and not the expiry of the record or of its owner.
[[nodiscard]] bool IsClientWrite(const KeyChange& change, WallMillis time);

// Returns the entry's command, or an empty command if the entry has none that can be parsed.
[[nodiscard]] pb::Command CommandIn(const Entry& entry);

}  // namespace metasrv::ctl
