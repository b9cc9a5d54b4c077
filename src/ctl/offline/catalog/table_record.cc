#include "ctl/offline/catalog/table_record.h"

#include <algorithm>
#include <vector>

#include "common/parse.h"
#include "ctl/offline/terminal/time_text.h"
#include "ctl/offline/values/columns.h"
#include "ctl/offline/values/stored_value.h"

namespace metasrv::ctl {
namespace {

constexpr int kTableDropTimeField = 24;
constexpr int kDatabaseDropTimeField = 23;

std::vector<Column> ColumnsIn(const TableRecord& table) {
  return ColumnsOf(table.schema).value_or(std::vector<Column>());
}

// The bytes of equal schemas differ if two versions of Databend have written them.
bool HaveSameColumns(const TableRecord& a, const TableRecord& b) {
  return a.schema == b.schema || ColumnsText(ColumnsIn(a)) == ColumnsText(ColumnsIn(b));
}

}  // namespace

std::optional<TableRecord> TableRecord::Of(const meta::SeqV* record) {
  if (record == nullptr) return std::nullopt;
  const auto fields = ReadStoredValue(record->data());
  if (!fields) return std::nullopt;
  TableRecord table;
  table.schema = fields->Text(1);
  for (const std::string& bytes : fields->Texts(5)) {
    const WireFields option = WireFields::Parse(bytes).value_or(WireFields());
    if (option.Text(1) == "snapshot_location") table.snapshot = option.Text(2);
    table.is_transient |= option.Text(1) == "TRANSIENT";
  }
  table.is_view = fields->Text(6) == "VIEW";
  table.updated_on = fields->Text(21);
  table.comments = fields->Text(22);
  for (const std::string& comment : fields->Texts(25)) table.comments += comment;
  table.dropped_on = fields->Text(kTableDropTimeField);
  const WireFields statistics = WireFields::Parse(fields->Text(23)).value_or(WireFields());
  table.rows = statistics.Number(1);
  table.compressed_bytes = statistics.Number(3);
  table.segments = statistics.Number(5);
  table.blocks = statistics.Number(6);
  return table;
}

// Such a name is "h" and a UUID of version 7, whose first 12 digits are the snapshot's time in milliseconds.
std::string TableRecord::SnapshotTime() const {
  constexpr std::size_t kTimeDigits = 12;
  const std::string_view name = std::string_view(snapshot).substr(snapshot.rfind('/') + 1);
  const bool has_time = name.starts_with('h') && name.size() > 1 + kTimeDigits && name[1 + kTimeDigits] == '7';
  const auto millis = has_time ? ParseNumber<std::uint64_t>(name.substr(1, kTimeDigits), 16) : std::nullopt;
  if (!millis) return updated_on;
  std::string time = UtcText(*millis);
  std::ranges::replace(time, 'T', ' ');
  return time + " UTC";
}

TableWrite WriteBetween(const TableRecord& before, const TableRecord& after) {
  if (after.rows < before.rows) return TableWrite::kDeletion;
  if (after.rows > before.rows) {
    // A flashback or an undo returns to other segments too, but does not advance the time.
    const bool lacks_new_segment =
        after.segments < before.segments ||
        (after.segments > 0 && after.segments == before.segments && after.compressed_bytes != before.compressed_bytes);
    return lacks_new_segment && after.updated_on > before.updated_on ? TableWrite::kOverwrite : TableWrite::kAppend;
  }
  if (after.snapshot == before.snapshot || after.comments != before.comments || !HaveSameColumns(before, after))
    return TableWrite::kDefinition;
  const bool is_denser = after.blocks < before.blocks || after.segments < before.segments;
  return is_denser ? TableWrite::kCompaction : TableWrite::kRewrite;
}

bool AddsColumnToFill(const TableRecord& before, const TableRecord& after) {
  if (after.rows == 0 || after.schema == before.schema) return false;
  const std::vector<Column> old = ColumnsIn(before);
  return std::ranges::any_of(ColumnsIn(after), [&old](const Column& column) {
    const bool varies = column.definition.contains("()") || column.definition.contains("nextval(");
    return varies && !std::ranges::contains(old, column.name, &Column::name);
  });
}

std::string DropTimeOf(std::string_view key, std::string_view value) {
  const bool is_table = key.starts_with(kTableRecords);
  if (!is_table && !key.starts_with(kDatabaseRecords)) return "";
  return ReadStoredValue(value).value_or(WireFields()).Text(is_table ? kTableDropTimeField : kDatabaseDropTimeField);
}

}  // namespace metasrv::ctl
