#include "ctl/offline/archive_commands/lineage_view.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "archive/lineage.h"

namespace metasrv::ctl {

namespace {

// How one history began, and which history it descends from.
struct Ancestry {
  const archive::History* history = nullptr;
  const archive::History* parent = nullptr;
  std::string how;                     // "empty", "restored", "unknown", or the name of an archive::Reason
  std::optional<LogIndex> index = {};  // the parent's last entry that the restore included
};

Ancestry AncestryOf(const archive::Catalog& catalog, const archive::History& history) {
  Ancestry ancestry{&history, ParentOf(catalog, history), std::string(ToString(history.id.reason))};
  const bool has_sibling = ancestry.parent != nullptr && ancestry.parent->id.cluster == history.id.cluster;
  if (has_sibling || history.id.reason != archive::Reason::kFirst) return ancestry;
  const auto origin = catalog.origins.find(history.id.cluster);
  if (origin == catalog.origins.end()) {
    ancestry.how = "unknown";
  } else if (const auto& parent = origin->second.parent) {
    ancestry.how = "restored";
    ancestry.index = parent->index;
  } else {
    ancestry.how = "empty";
  }
  return ancestry;
}

std::vector<Ancestry> AncestriesOf(const archive::Catalog& catalog) {
  std::vector<Ancestry> ancestries;
  ancestries.reserve(catalog.histories.size());
  for (const archive::History& history : catalog.histories) ancestries.push_back(AncestryOf(catalog, history));
  std::ranges::stable_sort(ancestries, {}, [](const Ancestry& one) {
    return one.history->intervals.empty() ? WallMillis(UINT64_MAX) : one.history->intervals.front().from().time;
  });
  return ancestries;
}

// Returns how many archived entries of the parent come after the point that was restored.
std::uint64_t CountUnrestoredEntries(const Ancestry& ancestry) {
  if (!ancestry.index || ancestry.parent == nullptr || ancestry.parent->intervals.empty()) return 0;
  const LogIndex end = ancestry.parent->intervals.back().to.index;
  return end.value() - std::min(end, *ancestry.index).value();
}

std::string DescribeAncestry(const Ancestry& ancestry) {
  if (ancestry.how == "empty") return "began empty";
  if (ancestry.how == "unknown") return "its origin is not recorded";
  if (ancestry.how == "diverged") return "began with older data, and lacks the last entries of its parent";
  if (ancestry.how == "gap") return "continues after a gap";
  if (!ancestry.index) return ancestry.how == "rekey" ? "continues with another key" : "continues";
  const std::string entry = "entry " + std::to_string(ancestry.index->value());
  if (ancestry.parent == nullptr) return "began at " + entry + " of a backup or a cluster that is not in this archive";
  const std::uint64_t left = CountUnrestoredEntries(ancestry);
  return "began at " + entry +
         (left == 0 ? ", the end of its parent" : ", and lacks " + std::to_string(left) + " later ones of its parent");
}

void AppendSubtree(const std::vector<Ancestry>& ancestries, const Ancestry& own, const std::string& indent,
                   std::string& text) {
  text += indent + ShortName(own.history->id) + ": " + DescribeAncestry(own) + "\n";
  for (const Ancestry& child : ancestries) {
    if (child.parent == own.history) AppendSubtree(ancestries, child, std::string(indent.size(), ' ') + "`- ", text);
  }
}

}  // namespace

std::string LineageText(const archive::Catalog& catalog) {
  const std::vector<Ancestry> ancestries = AncestriesOf(catalog);
  std::string text = "Lineage:\n";
  for (const Ancestry& root : ancestries) {
    if (root.parent == nullptr) AppendSubtree(ancestries, root, "  ", text);
  }
  return text;
}

nlohmann::ordered_json LineageJson(const archive::Catalog& catalog) {
  using Value = nlohmann::ordered_json;
  Value list = Value::array();
  for (const Ancestry& ancestry : AncestriesOf(catalog)) {
    list.push_back({{"history", ShortName(ancestry.history->id)},
                    {"began", ancestry.how},
                    {"parent", ancestry.parent != nullptr ? Value(ShortName(ancestry.parent->id)) : Value(nullptr)},
                    {"parent_index", ancestry.index ? Value(ancestry.index->value()) : Value(nullptr)}});
  }
  return list;
}

}  // namespace metasrv::ctl
