#include "ctl/history/undo_selection.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "common/escape.h"
#include "common/parse.h"
#include "common/result.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kSiblingsNamedMax = 20;
// Without a query id, the writes of one connection within this time are assumed to belong to one statement.
constexpr std::uint64_t kStatementMillis = 1'000;

bool IsFrom(const std::string& address, const std::string& client) {
  return address == client || address.substr(0, address.rfind(':')) == client;
}

bool IsSameStatement(const EntryStamp& a, const EntryStamp& b) {
  if (!a.origin || !b.origin || a.origin->query_id() != b.origin->query_id()) return false;
  if (!a.origin->query_id().empty()) return true;
  const auto [early, late] = std::minmax({a.time.value(), b.time.value()});
  return a.origin->address() == b.origin->address() && late - early <= kStatementMillis;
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
  return selection;
}

bool UndoSelection::Matches(const archive::TimedEntry& entry) const {
  if (first.IsAfter(entry) || last.IsBefore(entry)) return false;
  if (filter.query.empty() && filter.client.empty() && filter.login.empty()) return true;
  const pb::Origin origin = EntryStamp::Of(entry).origin.value_or(pb::Origin());
  return (filter.query.empty() || origin.query_id() == filter.query) &&
         (filter.client.empty() || IsFrom(origin.address(), filter.client)) &&
         (filter.login.empty() || origin.login() == filter.login);
}

void Siblings::Add(const archive::TimedEntry& entry, const std::string& key) {
  const auto [low, high] = std::minmax({entry.entry.id.index.value(), index_.value()});
  if (low != high && high - low <= kSearchDistance) candidates_.push_back({EntryStamp::Of(entry), key});
}

std::string Siblings::Text(const EntryStamp& entry) const {
  std::vector<const Sibling*> found;
  for (const Sibling& other : candidates_) {
    if (IsSameStatement(entry, other.stamp)) found.push_back(&other);
  }
  if (found.empty() || !entry.origin) return "";
  const std::string& query = entry.origin->query_id();
  std::string text = query.empty()
                         ? "WARN: its connection wrote further entries within a second, perhaps for the same statement"
                         : "WARN: its statement wrote further entries";
  text += ". This undo does not revert them (" + std::to_string(found.size()) + "):\n";
  for (const Sibling* other : found | std::views::take(kSiblingsNamedMax)) {
    text += "  entry " + std::to_string(other->stamp.index.value()) + ": " + Printable(other->key) + "\n";
  }
  if (!query.empty()) return text + "Revert all with `undo --query " + Printable(query) + "`.\n";
  return text + "Revert all with `undo " + std::to_string(std::min(found.front()->stamp.index, index_).value()) + ".." +
         std::to_string(std::max(found.back()->stamp.index, index_).value()) + " --client " +
         Printable(entry.origin->address()) + "`.\n";
}

}  // namespace metasrv::ctl
