#include "archive/bucket.h"

#include <algorithm>

#include "archive/knobs.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Greater than every name in the history's folder.
std::string BehindFolder(const HistoryId& history) {
  std::string name = PrefixOf(history);
  ++name.back();
  return name;
}

}  // namespace

io::Result<void> VisitObjects(io::ObjectStore& store, const std::string& prefix, std::string after,
                              const std::function<bool(const io::ObjectInfo&)>& visit) {
  while (true) {
    ASSIGN_OR_RETURN(const auto page, store.List(prefix, after, knobs.page_objects));
    if (!std::ranges::all_of(page, visit) || page.size() < knobs.page_objects) return {};
    after = page.back().name;
  }
}

io::Result<std::vector<HistoryId>> ListHistories(io::ObjectStore& store, ClusterId cluster,
                                                 const std::optional<HistoryId>& after) {
  std::vector<HistoryId> histories;
  std::string position = after ? BehindFolder(*after) : "";
  while (true) {
    ASSIGN_OR_RETURN(const auto next, store.List(PrefixOf(cluster), position, 1));
    if (next.empty()) return histories;
    const auto history = ParseHistory(next.front().name);
    if (history) histories.push_back(*history);
    position = history ? BehindFolder(*history) : next.front().name;
  }
}

std::vector<FullBackup> CompleteFullBackups(const std::vector<io::ObjectInfo>& objects) {
  std::vector<FullBackup> fulls;
  for (const io::ObjectInfo& object : objects) {
    const auto full = ParseFullName(object.name);
    if (full && std::ranges::binary_search(objects, RequestsNameOf(*full), {}, &io::ObjectInfo::name)) {
      fulls.push_back(*full);
    }
  }
  return fulls;
}

io::Result<std::vector<io::ObjectInfo>> ListFullFolder(io::ObjectStore& store, const HistoryId& history) {
  std::vector<io::ObjectInfo> objects;
  RETURN_IF_ERROR(VisitObjects(store, FullPrefixOf(history), "", [&](const io::ObjectInfo& object) {
    objects.push_back(object);
    return true;
  }));
  return objects;
}

std::unexpected<io::Error> Corrupt(const std::string& name, const std::string& cause) {
  return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "the object '" + name + "' is corrupt: " + cause});
}

}  // namespace metasrv::archive
