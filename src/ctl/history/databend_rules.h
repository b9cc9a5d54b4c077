#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/history/changes.h"
#include "meta.pb.h"
#include "sm/read.h"

// What `undo` knows about Databend's keys (history.md). A null record is an absent one.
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

 private:
  std::set<std::string> incremented_;
  bool is_table_commit_ = false;
};

// Returns false for leases, id generators, counters that have advanced, and the like. With the old value, a client
// would lose or regain a lock without knowing it, or an id would be issued twice.
[[nodiscard]] bool IsRevertible(std::string_view key, const meta::SeqV* before, const meta::SeqV* after,
                                WriteTraits traits = {});

// Databend writes this record again, unchanged, with each change of what the object contains.
[[nodiscard]] bool IsFence(std::string_view key);

// The change creates or undrops the object of `key`, so reverting it orphans whatever needs that object.
[[nodiscard]] bool BeginsObject(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);
// The keys of the objects that `record` belongs to or names.
[[nodiscard]] std::vector<std::string> NeededKeys(std::string_view key, const meta::SeqV* record);

// The files that Databend deletes together with this change, as a sentence; empty: none.
[[nodiscard]] std::string DeletedFilesText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);

// If a write of `key` means that a vacuum has run over a table, the key of that table.
[[nodiscard]] std::optional<std::string> VacuumedTable(std::string_view key);
// If the change drops a table or a database, and its tenant's vacuum watermark in `state` has passed that moment, a
// sentence that says so; otherwise empty.
[[nodiscard]] std::string WatermarkText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after,
                                        const sm::Reader& state);

}  // namespace metasrv::ctl
