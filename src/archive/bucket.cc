#include "archive/bucket.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "archive/knobs.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Returns a name that sorts after every name in `folder`, so that a listing can skip the folder.
std::string NameAfterFolder(const auto& folder) {
  std::string name = PrefixOf(folder);
  ++name.back();
  return name;
}

// ListFolders starts with pages of one object, because a larger page would make the store scan the delete markers of
// the next folder. The page grows by one for each run of this many objects that are in no folder.
constexpr std::size_t kPageGrowthDivisor = 4;

// Lists the folders below `prefix` that `parse` recognizes, starting after the name `position`. Maps each folder to the
// name of its first object.
template <class Folder>
io::Result<std::map<Folder, std::string>> ListFolders(io::ObjectStore& store, const std::string& prefix,
                                                      std::string position,
                                                      std::optional<Folder> (*parse)(std::string_view),
                                                      const OnObject& on_other) {
  std::map<Folder, std::string> folders;
  for (std::size_t others = 0;;) {
    const std::size_t count = std::min(1 + others / kPageGrowthDivisor, knobs.page_objects);
    ASSIGN_OR_RETURN(const auto page, store.List(prefix, position, count));
    if (page.empty()) return folders;
    for (const io::ObjectInfo& object : page) {
      const std::optional<Folder> folder = parse(object.name);
      position = folder ? NameAfterFolder(*folder) : object.name;
      others = folder ? 0 : others + 1;
      if (folder) {
        folders.emplace(*folder, object.name);
        break;
      }
      if (on_other) on_other(object);
    }
  }
}

}  // namespace

const Key* Bucket::KeyOf(const HistoryId& history) const {
  if (key && key->id() == history.key_id) return &*key;
  const auto found = std::ranges::find_if(more_keys, [&](const Key& one) { return one.id() == history.key_id; });
  return found == more_keys.end() ? nullptr : &*found;
}

io::Result<void> VisitObjects(io::ObjectStore& store, const std::string& prefix, std::string after,
                              const std::function<bool(const io::ObjectInfo&)>& visit) {
  while (true) {
    ASSIGN_OR_RETURN(const auto page, store.List(prefix, after, knobs.page_objects));
    if (!std::ranges::all_of(page, visit) || page.size() < knobs.page_objects) return {};
    after = page.back().name;
  }
}

io::Result<std::vector<HistoryId>> ListHistories(io::ObjectStore& store, ClusterId cluster,
                                                 const std::optional<HistoryId>& after, const OnObject& on_other) {
  ASSIGN_OR_RETURN(const auto folders,
                   ListFolders(store, PrefixOf(cluster), after ? NameAfterFolder(*after) : "", ParseHistory, on_other));
  std::vector<HistoryId> histories;
  for (const auto& [history, first_object] : folders) {
    if (first_object == TombstoneOf(history)) {
      // The tombstone alone does not prove that the history is gone: a leader may keep writing to a history that an
      // operator has deleted.
      ASSIGN_OR_RETURN(const auto fulls, store.List(FullPrefixOf(history), "", 1));
      if (fulls.empty()) continue;
    }
    histories.push_back(history);
  }
  return histories;
}

io::Result<std::vector<ClusterId>> ListClusters(io::ObjectStore& store, const OnObject& on_other) {
  ASSIGN_OR_RETURN(const auto folders, ListFolders(store, "", "", ParseCluster, on_other));
  const auto clusters = std::views::keys(folders);
  return std::vector(clusters.begin(), clusters.end());
}

std::optional<FullBackup> OwningFullBackup(const io::ObjectInfo& object) {
  const auto full = ParseFullName(object.name);
  return full ? full : ParseRequestsName(object.name);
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

bool IsLost(const io::Error& error) {
  return error.kind == io::ErrorKind::kNotFound || error.kind == io::ErrorKind::kCorrupt;
}

}  // namespace metasrv::archive
