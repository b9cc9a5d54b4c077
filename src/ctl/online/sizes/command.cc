#include "ctl/online/sizes/command.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>

#include "client/meta_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "common/space_text.h"
#include "ctl/offline/sources/timeline.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/progress.h"
#include "ctl/online/cluster/probe.h"
#include "ctl/online/sizes/tally.h"
#include "ctl/online/top/layout.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kSizeRowsShown = 10;

nlohmann::ordered_json SizeJson(const Size& size) { return {{"records", size.records}, {"bytes", size.bytes}}; }

nlohmann::ordered_json SizeRowJson(const SizeRow& row) {
  nlohmann::ordered_json json = SizeJson(row.total());
  if (!row.tenant.empty()) json["tenant"] = row.tenant;
  if (!row.name.empty()) json["name"] = row.name;
  json.update({{"live", SizeJson(row.live)},
               {"dropped", SizeJson(row.dropped)},
               {"copied_files", SizeJson(row.copied_files)},
               {"other", SizeJson(row.other)},
               {"dropped_tables", row.dropped_tables}});
  return json;
}

std::string SizesJson(const Sizes& sizes) {
  const auto list = [](const std::vector<SizeRow>& rows) {
    auto json = nlohmann::ordered_json::array();
    for (const SizeRow& row : rows) json.push_back(SizeRowJson(row));
    return json;
  };
  return JsonLine({{"all", SizeRowJson(sizes.all)},
                   {"tables", list(sizes.tables)},
                   {"prefixes", list(sizes.prefixes)},
                   {"databases", list(sizes.databases)},
                   {"tenants", list(sizes.tenants)}});
}

std::string SizeCell(const Size& size, std::uint64_t count = 0) {
  if (size.records == 0) return "-";
  return DescribeBytes(size.bytes) + (count == 0 ? "" : " (" + std::to_string(count) + ")");
}

// Without a `title`, the rows are tenants.
top::Table SizeTable(const std::string& title, const std::vector<SizeRow>& rows) {
  top::Table table{{{title, "TENANT", "BYTES", "RECORDS", "LIVE", "DROPPED", "COPIED FILES", "OTHER"}},
                   {false, false, true, true, true, true, true, true}};
  for (const SizeRow& row : rows | std::views::take(kSizeRowsShown)) {
    table.rows.push_back({Printable(row.name), row.tenant.empty() ? "-" : Printable(row.tenant), SizeCell(row.total()),
                          std::to_string(row.total().records), SizeCell(row.live),
                          SizeCell(row.dropped, row.dropped_tables),
                          SizeCell(row.copied_files, row.copied_files.records), SizeCell(row.other)});
  }
  if (!title.empty()) return table;
  for (std::vector<std::string>& cells : table.rows) cells.erase(cells.begin());
  table.is_number.erase(table.is_number.begin());
  return table;
}

// Tables and prefixes share one list, so that the largest cause comes first, whatever it is.
void PrintSizes(const Sizes& sizes, std::ostream& out) {
  std::vector<SizeRow> causes;
  std::ranges::merge(sizes.tables, sizes.prefixes, std::back_inserter(causes),
                     [](const SizeRow& a, const SizeRow& b) { return a.total().bytes > b.total().bytes; });
  const Size all = sizes.all.total();
  top::Report report{{std::to_string(all.records) + " records, " + DescribeBytes(all.bytes) + " of keys and values"},
                     {}};
  if (!causes.empty()) report.tables.push_back(SizeTable("TABLE OR PREFIX", causes));
  if (!sizes.databases.empty()) report.tables.push_back(SizeTable("DATABASE", sizes.databases));
  if (!sizes.tenants.empty()) report.tables.push_back(SizeTable("", sizes.tenants));
  if (causes.size() > kSizeRowsShown)
    report.notes.push_back("Each list has its " + std::to_string(kSizeRowsShown) + " largest rows; --json prints all");
  for (const std::string& line : top::LayOut(report, std::nullopt)) out << line << '\n';
}

// `read` passes every record to its argument.
CommandResult TallyAndPrint(const SizesCommand& command, const Terminal& terminal, const auto& read) {
  SizeTally tally;
  {
    Progress progress(terminal, "Counting: ", "records");
    RETURN_IF_ERROR(read([&](const meta::StreamItem& item) -> CommandResult {
      tally.Add(item.key(), item.value().data());
      progress.Advance([] { return std::nullopt; });
      return {};
    }));
  }
  if (command.json) {
    terminal.out << SizesJson(tally.Result());
  } else {
    PrintSizes(tally.Result(), terminal.out);
  }
  return {};
}

}  // namespace

CommandResult Execute(const SizesCommand& command, const Probe& node, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto client, Connect(node));
  return TallyAndPrint(command, terminal, [&client](const auto& take) { return client->List("", take); });
}

CommandResult Execute(const SizesCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto selected, SelectedPoint::Open({command.from, backends, terminal}));
  terminal.err << selected.preamble;
  ASSIGN_OR_RETURN(const auto past, selected.timeline->StateAt(selected.point));
  return TallyAndPrint(command, terminal, [&past](const auto& take) -> CommandResult {
    const auto rows = past.state->Snapshot();
    sm::PrefixScan scan(*rows, "", past.now);
    while (const auto item = scan.Next()) RETURN_IF_ERROR(take(*item));
    return {};
  });
}

}  // namespace metasrv::ctl
