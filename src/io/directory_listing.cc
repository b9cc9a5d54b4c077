#include "io/directory_listing.h"

#include <algorithm>
#include <cerrno>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <string_view>

#include "common/result.h"
#include "io/files.h"
#include "io/knobs.h"

namespace metasrv::io {
namespace {

constexpr std::string_view kUploadSuffix = ".upload";
constexpr std::string_view kUnfinishedSuffix = ".unfinished";
constexpr std::size_t kReadAheadGrowth = 4;

// If `entry` is the name of a temporary file, returns the last path component of its object.
std::optional<std::string_view> TargetOfTemporary(std::string_view entry) {
  if (!entry.starts_with('.') || !entry.ends_with(kUploadSuffix)) return std::nullopt;
  entry.remove_suffix(kUploadSuffix.size());
  const std::size_t dot = entry.find_last_not_of("0123456789");
  if (dot == std::string_view::npos || dot == 0 || dot + 1 == entry.size() || entry[dot] != '.') return std::nullopt;
  return entry.substr(1, dot - 1);
}

// Visits the folders that can hold names that begin with `prefix` and sort after `after`. A folder's name is empty or
// ends with "/".
class FolderWalk {
 public:
  FolderWalk(FileSystem& files, const std::string& root, const std::string& prefix, const std::string& after)
      : files_(files), root_(root), prefix_(prefix), after_(after) {}

  // Appends objects in byte order until `found` has `count`.
  Result<void> FindObjects(const std::string& folder, std::size_t count, std::deque<ObjectInfo>& found) {
    ASSIGN_OR_RETURN(auto heap, Entries(folder));
    std::set<std::string> marks;
    for (std::string& entry : heap) {
      if (entry.insert(0, folder).ends_with(kUnfinishedSuffix)) marks.insert(entry);
    }
    std::erase_if(heap, [&](const std::string& name) {
      const bool is_unfinished = !marks.empty() && marks.contains(UnfinishedMarkName(name));
      return is_unfinished || IsHidden(folder, name) || !(Matches(name) || MayHold(name + "/"));
    });
    std::ranges::make_heap(heap, std::greater());
    while (!heap.empty() && found.size() < count) {
      std::ranges::pop_heap(heap, std::greater());
      std::string name = std::move(heap.back());
      heap.pop_back();
      if (name.ends_with('/')) {
        RETURN_IF_ERROR(FindObjects(name, count, found));
        continue;
      }
      ASSIGN_OR_RETURN(const auto info, files_.Stat(JoinPath(root_, name), Links::kFollow));
      if (info.kind == FileKind::kDirectory && MayHold(name + "/")) {
        // Queue the folder as "a/", because the file "a-b" sorts before the contents of the folder "a".
        heap.push_back(name + "/");
        std::ranges::push_heap(heap, std::greater());
      } else if (info.kind == FileKind::kFile && Matches(name)) {
        const auto modified = info.modified_ms == 0 ? std::nullopt : std::optional(WallMillis(info.modified_ms));
        found.push_back({std::move(name), info.size, modified});
      }
    }
    return {};
  }

  Result<void> FindTemporaryFiles(const std::string& folder, std::vector<std::string>& found) {
    ASSIGN_OR_RETURN(const auto entries, Entries(folder));
    for (const std::string& entry : entries) {
      const std::string name = folder + entry;
      if (const auto target = TargetOfTemporary(entry)) {
        if (Matches(folder + std::string(*target))) found.push_back(name);
      } else if (!IsHidden(folder, name) && MayHold(name + "/")) {
        RETURN_IF_ERROR(FindTemporaryFiles(name + "/", found));
      }
    }
    return {};
  }

  [[nodiscard]] bool has_met_large_folder() const { return has_met_large_folder_; }

 private:
  // Lists a folder. The result is empty if the folder has been removed meanwhile, or is a file.
  Result<std::vector<std::string>> Entries(const std::string& folder) {
    auto entries = files_.List(JoinPath(root_, folder));
    if (entries) has_met_large_folder_ |= entries->size() >= knobs.large_folder_entries;
    if (entries || (entries.error().code != ENOENT && entries.error().code != ENOTDIR)) return entries;
    return std::vector<std::string>();
  }

  // Returns true for temporary files and for the file system's own entries (.nfs0001, .snapshot, lost+found).
  static bool IsHidden(const std::string& folder, const std::string& name) {
    return name[folder.size()] == '.' || name == "lost+found";
  }
  [[nodiscard]] bool Matches(const std::string& name) const { return name.starts_with(prefix_) && name > after_; }
  [[nodiscard]] bool MayHold(const std::string& folder) const {
    return (folder.starts_with(prefix_) || prefix_.starts_with(folder)) &&
           (folder > after_ || after_.starts_with(folder));
  }

  FileSystem& files_;
  const std::string& root_;
  const std::string& prefix_;
  const std::string& after_;
  bool has_met_large_folder_ = false;
};

// Returns the position of the last component of `name`, which is 0 without a folder.
std::size_t LeafOf(const std::string& name) { return name.rfind('/') + 1; }

std::string HiddenName(std::string name) { return name.insert(LeafOf(name), "."); }

}  // namespace

std::string TemporaryName(const std::string& name, std::uint64_t number) {
  return HiddenName(name) + "." + std::to_string(number) + std::string(kUploadSuffix);
}

std::string UnfinishedMarkName(const std::string& name) { return HiddenName(name).append(kUnfinishedSuffix); }

std::string ObjectOfTemporary(const std::string& temporary) {
  const std::size_t leaf = LeafOf(temporary);
  return temporary.substr(0, leaf).append(TargetOfTemporary(std::string_view(temporary).substr(leaf)).value());
}

Result<std::vector<std::string>> FindTemporaryFiles(FileSystem& files, const std::string& root,
                                                    const std::string& prefix) {
  const std::string from_the_start;
  std::vector<std::string> found;
  RETURN_IF_ERROR(FolderWalk(files, root, prefix, from_the_start).FindTemporaryFiles("", found));
  return found;
}

Result<std::vector<ObjectInfo>> DirectoryListing::Page(const std::string& prefix, const std::string& after,
                                                       std::size_t count) {
  Cursor cursor = Exchange({});
  if (cursor.prefix != prefix || cursor.after != after) cursor = {};
  // If the read-ahead cannot fill the page, walk again: only a new walk can show that there are no more objects.
  if (cursor.ahead.size() < count) {
    const std::size_t batch =
        std::max(count, std::min(cursor.batch, knobs.read_ahead_max / kReadAheadGrowth) * kReadAheadGrowth);
    FolderWalk walk(files_, root_, prefix, after);
    cursor.ahead.clear();
    RETURN_IF_ERROR(walk.FindObjects("", batch, cursor.ahead));
    cursor.batch = walk.has_met_large_folder() ? batch : 0;
  }
  const auto end = cursor.ahead.begin() + static_cast<std::ptrdiff_t>(std::min(count, cursor.ahead.size()));
  std::vector<ObjectInfo> page(std::make_move_iterator(cursor.ahead.begin()), std::make_move_iterator(end));
  cursor.ahead.erase(cursor.ahead.begin(), end);
  if (cursor.batch > 0 && count > 0 && page.size() == count) {
    cursor.prefix = prefix;
    cursor.after = page.back().name;
    Exchange(std::move(cursor));
  }
  return page;
}

DirectoryListing::Cursor DirectoryListing::Exchange(Cursor cursor) {
  const MutexLock lock(mutex_);
  return std::exchange(cursor_, std::move(cursor));
}

}  // namespace metasrv::io
