#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "backup/archive/log_object.h"
#include "ctl/terminal/terminal.h"
#include "log.pb.h"

namespace metasrv::ctl {

// When an entry was written, and by which client.
struct EntryStamp {
  LogIndex index;
  WallMillis time;
  std::optional<pb::Origin> origin;

  [[nodiscard]] static EntryStamp Of(const archive::TimedEntry& entry);
  // "2026-12-24T13:05:07.123Z (entry 17), by root at 10.0.0.1:5, query q".
  [[nodiscard]] std::string Text() const;
};

// One key's change. A null record is an absent one.
struct ChangeRow {
  std::string_view kind;
  std::string_view key;
  const meta::SeqV* before = nullptr;
  const meta::SeqV* after = nullptr;
  const EntryStamp* entry = nullptr;  // in all rows of a report, or in none
  bool is_prefix = false;             // of `key`
};

// "create", "update" or "delete".
[[nodiscard]] std::string_view ChangeKind(const meta::SeqV* before, const meta::SeqV* after);

// Writes records and changes to standard output as they come: a table, or a line of JSON for each (history.md).
class ChangeReport {
 public:
  ChangeReport(bool json, bool show_secrets, const Terminal& terminal)
      : json_(json), show_secrets_(show_secrets), terminal_(terminal) {}

  void Add(const ChangeRow& row);
  void AddRecord(std::string_view key, const meta::SeqV* record) const;
  [[nodiscard]] std::uint64_t rows() const { return rows_; }

 private:
  void AddText(const ChangeRow& row) const;
  [[nodiscard]] std::string RecordText(std::string_view key, const meta::SeqV& record) const;
  [[nodiscard]] nlohmann::ordered_json RecordJson(std::string_view key, const meta::SeqV* record) const;
  [[nodiscard]] nlohmann::ordered_json RowJson(const ChangeRow& row) const;

  const bool json_;
  const bool show_secrets_;
  const Terminal& terminal_;
  std::uint64_t rows_ = 0;
};

}  // namespace metasrv::ctl
