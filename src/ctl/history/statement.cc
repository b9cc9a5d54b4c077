#include "ctl/history/statement.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "common/escape.h"
#include "ctl/catalog/references.h"
#include "ctl/history/databend_rules.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kOthersNamedMax = 20;
// No statement creates or drops this many objects, so an entry's further events are not kept.
constexpr std::size_t kEventsMax = 16;
// An operator may give a role's objects to `account_admin` by hand, and drop the role later. Only the time tells that
// from DROP ROLE, which does both.
constexpr std::uint64_t kStatementMillis = 5'000;

}  // namespace

void StatementFinder::Add(const archive::TimedEntry& entry, const sm::Applied& applied) {
  const auto [low, high] = std::minmax({entry.entry.id.index.value(), index_.value()});
  if (high - low > kSearchDistance) return;
  const EntryOperations operations(CommandIn(entry.entry));
  Written written{EntryStamp::Of(entry)};
  VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
    const auto* const before = change.before.get();
    const auto* const after = change.after.get();
    if (!IsClientWrite(change, entry.time) || IsSameContent(before, after)) return;
    if (!IsRevertible(change.key, before, after, operations.TraitsOf(change))) return;
    if (written.key.empty()) written.key = change.key;
    if (written.stamp.query_id().empty()) AddEvents(change, written);
  });
  if (!written.key.empty() || low == high) entries_.push_back(std::move(written));
}

void StatementFinder::AddEvents(const KeyChange& change, Written& written) {
  const auto key = DatabendKey::Parse(change.key);
  if (!key || key->objects.empty()) return;
  const auto add = [&key](std::set<Event>& events, const ObjectRef& object, bool is_creation) {
    const auto main_key = MainKeyOf(object, key->tenant.value_or(""));
    if (main_key && events.size() < kEventsMax) events.insert({*main_key, is_creation});
  };
  const bool is_creation = change.before == nullptr;
  if (key->space->role == KeySpace::Role::kRecord) {
    const bool is_removal = BeginsObject(change.key, change.after.get(), change.before.get());
    if (is_creation || is_removal) add(written.events, key->objects.front(), is_creation);
  } else if (key->space->role == KeySpace::Role::kOwnership) {
    if (is_creation || change.after == nullptr) return add(written.accompanies, key->objects.front(), is_creation);
    if (OwnerIn(change.after->data()) == kAdminRole)
      add(written.accompanies, ObjectRef::ByName(kRoleKind, OwnerIn(change.before->data())), false);
  }
}

// A name may be created and dropped repeatedly, so no other event of the object may lie between the two entries.
bool StatementFinder::BelongTogether(Position main, Position ownership) {
  const auto [first, last] = std::minmax(main, ownership);
  if (!ownership->events.empty() || last->stamp.time.value() > first->stamp.time.value() + kStatementMillis)
    return false;
  return std::ranges::any_of(ownership->accompanies, [&, first = first, last = last](const Event& event) {
    const auto concerns_it = [&event](const Written& other) {
      return other.events.contains({event.object, true}) || other.events.contains({event.object, false});
    };
    return main->events.contains(event) && std::none_of(first + 1, last, concerns_it);
  });
}

StatementFinder::Position StatementFinder::FindOwn() const {
  return std::ranges::find(entries_, index_, [](const Written& written) { return written.stamp.index; });
}

std::set<LogIndex> StatementFinder::Group() const {
  std::set<LogIndex> group = {index_};
  const auto own = FindOwn();
  if (own == entries_.end()) return group;
  auto main = own;
  for (auto other = entries_.begin(); other != entries_.end(); ++other) {
    if (BelongTogether(other, own)) main = other;
  }
  for (auto other = entries_.begin(); other != entries_.end(); ++other) {
    if (other == main || BelongTogether(main, other)) group.insert(other->stamp.index);
  }
  return group;
}

std::string StatementFinder::Text() const {
  const auto own = FindOwn();
  if (own == entries_.end()) return "";
  const std::string query = own->stamp.query_id();
  if (query.empty()) {
    const std::size_t others = Group().size() - 1;
    return "NOTE: the entry has no query id, so entries are grouped by the object that they change, over all "
           "connections: " +
           (others == 0 ? "no other belongs to it" : "the plan includes " + std::to_string(others) + " more") + "\n";
  }
  std::vector<const Written*> others;
  for (const Written& other : entries_) {
    if (&other != &*own && other.stamp.query_id() == query) others.push_back(&other);
  }
  if (others.empty()) return "";
  std::string text = "WARN: its statement wrote further entries. This undo does not revert them (" +
                     std::to_string(others.size()) + "):\n";
  for (const Written* other : others | std::views::take(kOthersNamedMax))
    text += "  entry " + std::to_string(other->stamp.index.value()) + ": " + Printable(other->key) + "\n";
  return text + "Revert all with `" + own->stamp.UndoArguments() + "`.\n";
}

}  // namespace metasrv::ctl
