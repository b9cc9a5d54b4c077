#include "ctl/offline/history/undo_selection.h"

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

UndoSelection UndoSelection::OfStatement(const Statement& statement) {
  const Point point{{.index = statement.entries.front()}, "INDEX"};
  if (statement.has_origin_id) return {.filter = {.query = statement.query_id}, .name = point.Text()};
  return {point, point, {}, point.target.index, point.Text()};
}

bool UndoSelection::MentionsQuery(const archive::TimedEntry& entry) const {
  return entry.entry.kind == EntryKind::kNormal && entry.entry.payload->contains(filter.query);
}

bool UndoSelection::HasOrigin(const archive::TimedEntry& entry, const Statement* statement) const {
  const bool has_query = filter.query.empty() || (statement != nullptr && statement->query_id == filter.query);
  if (has_query && filter.client.empty() && filter.login.empty()) return true;
  // The search for the id's bytes spares most entries the parsing of their command.
  if (!has_query && !MentionsQuery(entry)) return false;
  const pb::Origin origin = EntryStamp::Of(entry).origin.value_or(pb::Origin());
  return (has_query || origin.query_id() == filter.query) &&
         (filter.client.empty() || IsFrom(origin.address(), filter.client)) &&
         (filter.login.empty() || origin.login() == filter.login);
}

}  // namespace metasrv::ctl
