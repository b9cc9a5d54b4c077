#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "archive/log_object.h"
#include "ctl/offline/catalog/names.h"
#include "ctl/offline/history/changes.h"
#include "ctl/offline/history/statement.h"
#include "ctl/offline/terminal/terminal.h"
#include "log.pb.h"

namespace metasrv::ctl {

// When an entry was written, and by which client.
struct EntryStamp {
  LogIndex index;
  WallMillis time;
  std::optional<pb::Origin> origin;

  [[nodiscard]] static EntryStamp Of(const archive::TimedEntry& entry);
  // Returns a text such as "2026-12-24T13:05:07.123Z (entry 17), by root at 10.0.0.1:5, query q".
  [[nodiscard]] std::string Text() const;
};

// What `undo` does to a key in order to restore its place in a cascade.
struct CascadeActions {
  bool recreates = false;                 // The key is deleted first, which removes both of its ids.
  bool enables = false;                   // The key is made an owner.
  const std::string* binds_to = nullptr;  // the owner whose target it becomes

  [[nodiscard]] bool is_empty() const { return !recreates && !enables && binds_to == nullptr; }
};

// The change of one key. A null record means that the key is absent.
struct ChangeRow {
  std::string_view kind;
  std::string_view key;
  std::optional<ObjectName> object;
  const meta::SeqV* before = nullptr;
  const meta::SeqV* after = nullptr;
  const EntryStamp* entry = nullptr;  // must be set in all rows of a report, or in none
  bool is_prefix = false;             // `key` is a prefix, not a whole key
  const EndedOwner* taken_by = nullptr;
  std::optional<std::string> undecided_by = {};  // see ObjectFilter::UndecidedBy
  CascadeActions actions = {};
  const Statement* statement = nullptr;  // as far as it is known at this entry
};

// Returns "" if everything that the row depends on can be decoded.
[[nodiscard]] std::string UndecodedText(const ChangeRow& row);
// Returns "SQL user root, query q", as far as these are known.
[[nodiscard]] std::string StatementOriginText(const Statement& statement);

// Returns "create", "update" or "delete".
[[nodiscard]] std::string_view ChangeKind(const meta::SeqV* before, const meta::SeqV* after);

// Streams records and changes to standard output, as a table or as one JSON line each (history.md).
class ChangeReport {
 public:
  ChangeReport(bool json, bool show_secrets, const Terminal& terminal)
      : json_(json), show_secrets_(show_secrets), terminal_(terminal) {}

  void Add(const ChangeRow& row);
  void AddRecord(std::string_view key, const meta::SeqV* record) const;
  [[nodiscard]] std::uint64_t rows() const { return rows_; }
  // Counts a change of a link, which is not listed.
  void SkipLink() { ++skipped_links_; }
  // Tells on standard error how to see the skipped links, if there are any.
  void NoteSkippedLinks() const;

 private:
  void AddText(const ChangeRow& row) const;
  [[nodiscard]] std::string RecordText(std::string_view key, const meta::SeqV& record) const;
  [[nodiscard]] nlohmann::ordered_json RecordJson(std::string_view key, const meta::SeqV* record) const;
  [[nodiscard]] nlohmann::ordered_json RowJson(const ChangeRow& row) const;

  const bool json_;
  const bool show_secrets_;
  const Terminal& terminal_;
  std::uint64_t rows_ = 0;
  std::uint64_t skipped_links_ = 0;
};

}  // namespace metasrv::ctl
