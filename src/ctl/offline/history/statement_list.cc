#include "ctl/offline/history/statement_list.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/escape.h"
#include "common/undo_protocol.h"
#include "ctl/offline/catalog/table_record.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

// A longer cell does not widen its column.
constexpr std::size_t kAlignedWidthMax = 40;

std::uint64_t VisibleRows(const std::optional<TableRecord>& table) {
  return table && !table->is_dropped() ? table->rows : 0;
}

}  // namespace

void StatementList::BeginEntry(const EntryStamp& entry, const StatementRef& statement) {
  current_ =
      statement == nullptr ? lines_.size() : by_statement_.try_emplace(statement.get(), lines_.size()).first->second;
  if (current_ == lines_.size()) lines_.push_back({entry.index, entry.time, statement});
}

void StatementList::Add(const KeyChange& change, const Meaning& meaning, const ChangeRow& row, bool is_selected) {
  using enum Meaning::Action;
  if (!is_selected && meaning.action < kAddName) return;
  Line& line = lines_[current_];
  line.keys += meaning.action == kWriteKey ? 1 : 0;
  line.adds_files |= meaning.action == kAddFile;
  line.removes_files |= meaning.action == kRemoveFile;
  const std::optional<ObjectName>& object = meaning.named ? meaning.named : row.object;
  if (meaning.action == kAddName) line.new_name = object ? object->name : change.key;
  if (change.key.starts_with(kTableRecords)) AddRows(change, line);
  if (meaning.action == kReplace && change.key.starts_with("__fd_table/"))
    replaced_.emplace(std::string(kTableRecords) + change.before->data(), current_);
  if (line.note.empty() && is_selected) line.note = UndecodedText(row);
  const bool is_better = std::pair(meaning.action, is_selected) > std::pair(line.meaning.action, line.is_selected);
  // The record of a procedure or an index has no name, but the key that holds its id has. A renaming shows the old one.
  const bool names_subject = meaning.named ? line.meaning.action != kRemoveName : is_better && object;
  if (line.subject.empty() || names_subject) line.subject = object ? object->Text() : change.key;
  if (!is_better) return;
  line.meaning = meaning;
  line.is_selected = is_selected;
}

void StatementList::AddRows(const KeyChange& change, Line& line) {
  const auto before = TableRecord::Of(change.before.get());
  const auto after = TableRecord::Of(change.after.get());
  const bool is_unreadable = (change.before != nullptr && !before) || (change.after != nullptr && !after);
  line.is_view = after && after->is_view;
  if (is_unreadable || (before ? before : after).value().is_view) return;
  line.tables.try_emplace(change.key, VisibleRows(before)).first->second.after = VisibleRows(after);
}

void StatementList::AddAlone(const ChangeRow& row) {
  lines_.push_back({.index = row.entry->index,
                    .time = row.entry->time,
                    .meaning = {Meaning::Action::kWriteKey, std::string(row.kind)},
                    .subject = row.object ? row.object->Text() : std::string(row.key) + (row.is_prefix ? "*" : ""),
                    .note = UndecodedText(row)});
}

// The rows of such a table are those in its record when that is next written, or else at the end.
void StatementList::FollowReplacedTables(const sm::Applied& applied) {
  if (replaced_.empty()) return;
  VisitChanges(applied, {std::string(kTableRecords)},
               [this](const KeyChange& change) { TakeReplacedRows(change.key, change.before.get()); });
}

void StatementList::TakeReplacedRows(const std::string& key, const meta::SeqV* record) {
  const auto [begin, end] = replaced_.equal_range(key);
  if (begin == end) return;
  const auto table = TableRecord::Of(record);
  for (const auto& [same_key, line] : std::ranges::subrange(begin, end)) {
    if (table && !table->is_view) lines_[line].tables.try_emplace(key, table->rows);
  }
  replaced_.erase(begin, end);
}

std::vector<std::string> StatementList::CellsOf(const Line& line) {
  using enum Meaning::Action;
  const Meaning::Action action = line.meaning.action;
  const Statement none;
  const Statement& statement = line.statement != nullptr ? *line.statement : none;
  std::string words = action == kNone ? "put" : line.meaning.words;
  if (action == kInsert && line.adds_files) words = "COPY";
  if (action == kReplace && line.is_view) words = "CREATE OR REPLACE VIEW";
  if (action == kEmpty && line.removes_files) words = "TRUNCATE";
  if (action == kRemoveName && !line.new_name.empty())
    words = "RENAME" + words.substr(words.find(' ')) + " TO " + line.new_name;
  if (action == kWriteKey && line.keys > 1) words += " (" + std::to_string(line.keys) + " keys)";
  if (statement.query_id.starts_with(kUndoQueryPrefix)) words = "undo";
  Rows rows;
  for (const auto& [key, table] : line.tables) rows = {rows.before + table.before, rows.after + table.after};
  const bool has_more_tables = line.tables.size() > 1 && action < kAddName;
  std::string rest = StatementOriginText(statement);
  const auto add_note = [&rest](const std::string& note) { rest += (rest.empty() ? "[" : "  [") + note + "]"; };
  if (statement.doubt) add_note("uncertain: " + DoubtText(*statement.doubt));
  if (!line.note.empty()) add_note(line.note);
  return {line.time == WallMillis() ? "-" : TimeText(line.time),
          std::to_string(line.index.value()),
          Printable(line.subject) + (has_more_tables ? " and " + std::to_string(line.tables.size() - 1) + " more" : ""),
          Printable(words),
          line.tables.empty() ? "" : "rows " + std::to_string(rows.before) + " -> " + std::to_string(rows.after),
          Printable(rest)};
}

void StatementList::Print(const sm::Reader& state, std::ostream& out) {
  while (!replaced_.empty()) {
    const std::string key = replaced_.begin()->first;
    const auto record = sm::GetRecord(state, key, WallMillis());
    TakeReplacedRows(key, record ? &*record : nullptr);
  }
  std::vector<std::size_t> widths;
  for (const Line& line : lines_) {
    const std::vector<std::string> cells = CellsOf(line);
    widths.resize(cells.size());
    for (auto [width, cell] : std::views::zip(widths, cells))
      width = std::max(width, std::min(cell.size(), kAlignedWidthMax));
  }
  for (const Line& line : lines_) {
    const std::vector<std::string> cells = CellsOf(line);
    std::string text;
    for (const auto [width, cell] : std::views::zip(widths, cells)) {
      if (width > 0) text.append(cell).append(std::max(width, cell.size()) - cell.size() + 2, ' ');
    }
    out << text.substr(0, text.find_last_not_of(' ') + 1) << "\n";
  }
}

}  // namespace metasrv::ctl
