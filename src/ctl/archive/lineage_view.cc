#include "ctl/archive/lineage_view.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "backup/archive/lineage.h"

namespace metasrv::ctl {

namespace {

struct Descent {
  const archive::History* history = nullptr;
  const archive::History* parent = nullptr;
  std::string how;                     // "empty", "restored", "unknown", or an archive::Reason
  std::optional<LogIndex> index = {};  // the last entry that a restore has taken over
};

Descent DescentOf(const archive::Catalog& catalog, const archive::History& history) {
  Descent descent{&history, ParentOf(catalog, history), std::string(ToString(history.id.reason))};
  const bool has_sibling = descent.parent != nullptr && descent.parent->id.cluster == history.id.cluster;
  if (has_sibling || history.id.reason != archive::Reason::kFirst) return descent;
  const auto origin = catalog.origins.find(history.id.cluster);
  if (origin == catalog.origins.end()) {
    descent.how = "unknown";
  } else if (const auto& parent = origin->second.parent) {
    descent.how = "restored";
    descent.index = parent->index;
  } else {
    descent.how = "empty";
  }
  return descent;
}

std::vector<Descent> DescentsOf(const archive::Catalog& catalog) {
  std::vector<Descent> descents;
  descents.reserve(catalog.histories.size());
  for (const archive::History& history : catalog.histories) descents.push_back(DescentOf(catalog, history));
  std::ranges::stable_sort(descents, {}, [](const Descent& one) {
    return one.history->intervals.empty() ? WallMillis(UINT64_MAX) : one.history->intervals.front().from().time;
  });
  return descents;
}

// How many archived entries of the parent a restore has not taken over.
std::uint64_t EntriesLeft(const Descent& descent) {
  if (!descent.index || descent.parent == nullptr || descent.parent->intervals.empty()) return 0;
  const LogIndex end = descent.parent->intervals.back().to.index;
  return end.value() - std::min(end, *descent.index).value();
}

std::string Phrase(const Descent& descent) {
  if (descent.how == "empty") return "began empty";
  if (descent.how == "unknown") return "its origin is not recorded";
  if (descent.how == "diverged") return "began with older data, and lacks the last entries of its parent";
  if (descent.how == "gap") return "continues after a gap";
  if (!descent.index) return descent.how == "rekey" ? "continues with another key" : "continues";
  const std::string entry = "entry " + std::to_string(descent.index->value());
  if (descent.parent == nullptr) return "began at " + entry + " of a backup or a cluster that is not in this archive";
  const std::uint64_t left = EntriesLeft(descent);
  return "began at " + entry +
         (left == 0 ? ", the end of its parent" : ", and lacks " + std::to_string(left) + " later ones of its parent");
}

void Draw(const std::vector<Descent>& descents, const Descent& own, const std::string& indent, std::string& text) {
  text += indent + ShortName(own.history->id) + ": " + Phrase(own) + "\n";
  for (const Descent& child : descents) {
    if (child.parent == own.history) Draw(descents, child, std::string(indent.size(), ' ') + "`- ", text);
  }
}

}  // namespace

std::string LineageText(const archive::Catalog& catalog) {
  const std::vector<Descent> descents = DescentsOf(catalog);
  std::string text = "Lineage:\n";
  for (const Descent& root : descents) {
    if (root.parent == nullptr) Draw(descents, root, "  ", text);
  }
  return text;
}

nlohmann::ordered_json LineageJson(const archive::Catalog& catalog) {
  using Value = nlohmann::ordered_json;
  Value list = Value::array();
  for (const Descent& descent : DescentsOf(catalog)) {
    list.push_back({{"history", ShortName(descent.history->id)},
                    {"began", descent.how},
                    {"parent", descent.parent != nullptr ? Value(ShortName(descent.parent->id)) : Value(nullptr)},
                    {"parent_index", descent.index ? Value(descent.index->value()) : Value(nullptr)}});
  }
  return list;
}

}  // namespace metasrv::ctl
