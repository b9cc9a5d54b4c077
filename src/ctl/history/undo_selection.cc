#include "ctl/history/undo_selection.h"

#include <algorithm>

#include "common/escape.h"
#include "common/parse.h"
#include "common/result.h"

namespace metasrv::ctl {
namespace {

bool IsFrom(const std::string& address, const std::string& client) {
  return address == client || address.substr(0, address.rfind(':')) == client;
}

std::expected<Point, std::string> ParseBound(const std::string& text, const char* name, const Terminal& terminal) {
  return Point::Parse(text.empty() ? std::nullopt : std::optional(text), name, terminal);
}

}  // namespace

std::expected<UndoSelection, std::string> UndoSelection::Of(const UndoCommand& command, const Terminal& terminal) {
  const std::string& text = command.entries;
  if (const auto number = ParseNumber(text)) {
    const Point point{{.index = LogIndex(*number)}, "INDEX"};
    return UndoSelection{point, point, command.filter, point.target.index, point.Text()};
  }
  const std::size_t dots = std::min(text.find(".."), text.size());
  UndoSelection selection{.filter = command.filter};
  ASSIGN_OR_RETURN(selection.first, ParseBound(text.substr(0, dots), "FROM", terminal));
  ASSIGN_OR_RETURN(selection.last, ParseBound(text.substr(std::min(dots + 2, text.size())), "TO", terminal));
  if (selection.last.IsBefore(selection.first)) return std::unexpected("FROM is after TO; exchange them");
  if (selection.first.is_end() && command.filter.query.empty()) {
    return std::unexpected("name what to undo: INDEX, FROM..TO or --query ID, as `history` prints them");
  }
  selection.name = command.filter.query.empty() ? "the range " + text : "query " + Printable(command.filter.query);
  if (!command.filter.object.is_empty()) selection.name += " of " + Printable(command.filter.object.Text());
  return selection;
}

bool UndoSelection::Matches(const archive::TimedEntry& entry) const {
  if (first.IsAfter(entry) || last.IsBefore(entry)) return false;
  if (!only.empty() && !only.contains(entry.entry.id.index)) return false;
  if (filter.query.empty() && filter.client.empty() && filter.login.empty()) return true;
  // The search for the id's bytes spares most entries the parsing of their command.
  if (entry.entry.kind != EntryKind::kNormal || !entry.entry.payload->contains(filter.query)) return false;
  const pb::Origin origin = EntryStamp::Of(entry).origin.value_or(pb::Origin());
  return (filter.query.empty() || origin.query_id() == filter.query) &&
         (filter.client.empty() || IsFrom(origin.address(), filter.client)) &&
         (filter.login.empty() || origin.login() == filter.login);
}

}  // namespace metasrv::ctl
