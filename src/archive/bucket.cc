#include "archive/bucket.h"

#include <algorithm>

#include "archive/knobs.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Greater than every name in the folder.
std::string BehindFolder(const auto& folder) {
  std::string name = PrefixOf(folder);
  ++name.back();
  return name;
}

// The folders below `prefix` that `parse` knows, from the name `position` on.
template <class Folder>
io::Result<std::vector<Folder>> ListFolders(io::ObjectStore& store, const std::string& prefix, std::string position,
                                            std::optional<Folder> (*parse)(std::string_view)) {
  std::vector<Folder> folders;
  while (true) {
    ASSIGN_OR_RETURN(const auto next, store.List(prefix, position, 1));
    if (next.empty()) return folders;
    const std::optional<Folder> folder = parse(next.front().name);
    if (folder) folders.push_back(*folder);
    position = folder ? BehindFolder(*folder) : next.front().name;
  }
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
  return ListFolders(store, PrefixOf(cluster), after ? BehindFolder(*after) : "", ParseHistory);
}

io::Result<std::vector<ClusterId>> ListClusters(io::ObjectStore& store) {
  return ListFolders(store, "", "", ParseCluster);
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
