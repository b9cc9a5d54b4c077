#include "ctl/offline/sources/ancestors.h"

#include <optional>
#include <set>
#include <utility>

#include "common/result.h"

namespace metasrv::ctl {

io::Result<std::vector<archive::Interval>> LineageUpTo(const OpenArchive& from, const archive::Interval& last) {
  const archive::Catalog& catalog = from.catalog();
  std::vector<archive::Interval> lineage(1);
  ASSIGN_OR_RETURN(lineage.front(), JoinAcrossKeys(from.bucket(), catalog, last));
  std::set<ClusterId> visited;  // The origins may form a cycle.
  for (ClusterId cluster = last.history().cluster; visited.insert(cluster).second;) {
    const auto origin = catalog.origins.find(cluster);
    if (origin == catalog.origins.end() || !origin->second.parent) break;
    const archive::Origin::Parent& parent = *origin->second.parent;
    const auto tag = parent.history == 0 ? std::nullopt : std::optional(parent.history);
    const auto found = FindIntervals(catalog, {.index = parent.index, .history = tag, .cluster = parent.cluster});
    if (found.size() != 1 || found.front()->history().cluster != parent.cluster) break;
    if (!from.CheckKey(found.front()->history())) break;
    ASSIGN_OR_RETURN(archive::Interval source, JoinAcrossKeys(from.bucket(), catalog, *found.front()));
    std::erase_if(source.fulls, [&](const archive::FullBackup& full) { return full.at.index > parent.index; });
    source.to.index = parent.index;
    lineage.insert(lineage.begin(), std::move(source));
    cluster = parent.cluster;
  }
  return lineage;
}

}  // namespace metasrv::ctl
