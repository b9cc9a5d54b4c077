#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/history/changes.h"
#include "meta.pb.h"
#include "sm/read.h"

// What a change of one of Databend's records means for `undo` (history.md). A null record means that the key is absent.
namespace metasrv::ctl {

// What the operations that wrote a key reveal about its record.
struct WriteTraits {
  bool is_counter = false;       // An operation has incremented the key.
  bool is_table_commit = false;  // The same transaction writes a table's record.
};

// The operations of one log entry, in all of its branches.
class EntryOperations {
 public:
  explicit EntryOperations(const pb::Command& command);

  [[nodiscard]] WriteTraits TraitsOf(const KeyChange& change) const;
  // Returns whether the entry is from a time when clients could still write under the prefix of links, and does so.
  [[nodiscard]] bool writes_reserved_keys() const { return writes_reserved_keys_; }

 private:
  std::set<std::string> incremented_;
  bool is_table_commit_ = false;
  bool writes_reserved_keys_ = false;
};

// Returns false for leases, id generators, counters that have advanced, and the like. With the old value, a client
// would lose or regain a lock without knowing it, or an id would be issued twice.
[[nodiscard]] bool IsRevertible(std::string_view key, const meta::SeqV* before, const meta::SeqV* after,
                                WriteTraits traits = {});

// Returns whether the record acts as a fence: Databend rewrites it unchanged with each change of the object's content,
// so that its seq changes. Database records are such fences.
[[nodiscard]] bool IsFence(std::string_view key);

// Returns whether the change creates or undrops the object of `key`. Reverting it orphans all that depends on the
// object.
[[nodiscard]] bool BeginsObject(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);
// Returns the keys of the objects that `record` belongs to or refers to.
[[nodiscard]] std::vector<std::string> NeededKeys(std::string_view key, const meta::SeqV* record);
// Returns whether the key is Databend's, but of a kind that this version does not know.
[[nodiscard]] bool IsInUnknownKeySpace(std::string_view key);

// Returns a sentence about the data files that Databend deletes together with this change, or "" if there are none.
[[nodiscard]] std::string DeletedFilesText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);

// If a write of `key` means that a vacuum has run over a table, returns the key of that table.
[[nodiscard]] std::optional<std::string> VacuumedTable(std::string_view key);
// Returns a warning if the change drops a table or a database, and the tenant's vacuum watermark in `state` has passed
// the time of the drop. Otherwise returns "". `tenant` is empty if it is unknown.
[[nodiscard]] std::string WatermarkText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after,
                                        const std::string& tenant, const sm::Reader& state);

}  // namespace metasrv::ctl
