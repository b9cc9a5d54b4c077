#pragma once

#include <set>
#include <string>
#include <string_view>

#include "ctl/offline/history/changes.h"
#include "meta.pb.h"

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

// Returns whether the change only sets the time of a role's or a user's last update. GRANT OWNERSHIP does so for the
// old owner, and REVOKE in a second entry, for a grant by the object's name.
[[nodiscard]] bool IsTouch(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);

// Returns whether the record acts as a fence: Databend rewrites it unchanged with each change of the object's content,
// so that its seq changes. Database records are such fences.
[[nodiscard]] bool IsFence(std::string_view key);

// Returns whether the change creates or undrops the object of `key`. Reverting it orphans all that depends on the
// object.
[[nodiscard]] bool BeginsObject(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);
// Returns whether the key is Databend's, but of a kind that this version does not know.
[[nodiscard]] bool IsInUnknownKeySpace(std::string_view key);

// Returns a warning if the old record may need data files that are deleted, although no record says so. Otherwise
// returns "".
[[nodiscard]] std::string DeletedFilesText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);

// A mark says how far vacuums have come: for the snapshots of one table, or for all that a tenant has dropped.
[[nodiscard]] bool IsVacuumMark(std::string_view key);
[[nodiscard]] std::string LeastVisibleTimeKeyOf(std::string_view table_key);
[[nodiscard]] std::string WatermarkKeyOf(std::string_view tenant);
// Returns "" if `mark` is null.
[[nodiscard]] std::string VacuumTimeIn(const meta::SeqV* mark);

struct VacuumMarks {
  std::string least_visible_time;
  std::string watermark;
  bool has_removed_record = false;
};
// Returns a clause if the records show that the files of `old`, a table or a database, may be gone. Otherwise returns
// "".
[[nodiscard]] std::string WhyFilesAreGone(std::string_view key, const meta::SeqV& old, const meta::SeqV* written,
                                          const VacuumMarks& marks);

}  // namespace metasrv::ctl
