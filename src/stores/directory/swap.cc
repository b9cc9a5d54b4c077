#include "stores/directory/swap.h"

#include <algorithm>
#include <cerrno>

#include "common/parse.h"
#include "common/result.h"
#include "io/files.h"
#include "stores/directory/sync.h"

namespace metasrv::stores {
namespace {

// The empty file that marks importing() as complete. It lies inside that folder, which earlier releases remove
// regardless, so the marker cannot outlive its data.
constexpr std::string_view kSealName = "SEALED";

}  // namespace

io::Result<DataSwap> DataSwap::Of(io::FileSystem& files, const std::string& meta) {
  constexpr int kLinksMax = 40;
  std::string path = meta;
  for (int links = 0; links < kLinksMax; ++links) {
    ASSIGN_OR_RETURN(const auto info, files.Stat(path, io::Links::kDoNotFollow));
    if (info.kind != io::FileKind::kLink) return DataSwap(files, path);
    ASSIGN_OR_RETURN(const auto target, files.ReadLink(path));
    path = target.starts_with('/') ? target : io::JoinPath(io::ParentOf(path), target);
    while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  }
  return io::FailedCall(ELOOP, "open", meta);
}

io::Result<std::vector<std::string>> DataSwap::NumberedUpstreamFiles() const {
  const std::string first = upstream_files();
  const std::string prefix = first.substr(first.rfind('/') + 1) + ".";
  ASSIGN_OR_RETURN(const auto names, io::ListIfPresent(files_, io::ParentOf(current_)));
  std::vector<std::string> paths;
  for (const std::string& name : names) {
    if (name.starts_with(prefix) && ParseNumber(name.substr(prefix.size())))
      paths.push_back(io::JoinPath(io::ParentOf(current_), name));
  }
  return paths;
}

io::Result<std::vector<DataSwap::Renamed>> DataSwap::SetAsideUpstreamFiles() const {
  ASSIGN_OR_RETURN(auto paths, NumberedUpstreamFiles());
  ASSIGN_OR_RETURN(const auto first, files_.Stat(upstream_files(), io::Links::kDoNotFollow));
  if (first.kind != io::FileKind::kAbsent) paths.insert(paths.begin(), upstream_files());
  std::vector<Renamed> renamed;
  for (const std::string& path : paths) {
    ASSIGN_OR_RETURN(const auto new_path, NextEarlierUpstreamPath());
    RETURN_IF_ERROR(RenameDurably(path, new_path));
    renamed.push_back({path, new_path});
  }
  return renamed;
}

io::Result<std::string> DataSwap::NextEarlierUpstreamPath() const {
  for (int number = 1;; ++number) {
    std::string path = upstream_files() + ".earlier." + std::to_string(number);
    ASSIGN_OR_RETURN(const auto info, files_.Stat(path, io::Links::kDoNotFollow));
    if (info.kind == io::FileKind::kAbsent) return path;
  }
}

std::string DataSwap::corrupt_copy(std::uint64_t number) const {
  return current_ + ".damaged." + std::to_string(number);
}

io::Result<std::uint64_t> DataSwap::NextCorruptCopyNumber() const {
  for (std::uint64_t number = 1;; ++number) {
    ASSIGN_OR_RETURN(const bool is_taken, io::Exists(files_, corrupt_copy(number)));
    if (!is_taken) return number;
  }
}

io::Result<void> DataSwap::RemoveCorruptCopy(std::uint64_t number) const {
  RETURN_IF_ERROR(io::RemoveTree(files_, corrupt_copy(number)));
  return io::SyncPath(files_, io::ParentOf(current_));
}

io::Result<void> DataSwap::RenameDurably(const std::string& from, const std::string& to) const {
  io::Result<void> renamed = files_.Rename(from, to);
  if (!renamed && renamed.error().code == EXDEV) {
    renamed.error().detail += "; a folder in a container's image cannot be renamed: copy " + io::ParentOf(current_) +
                              " to a volume with `cp -a`, and name the copy as `raft_dir`";
  }
  RETURN_IF_ERROR(renamed);
  return io::SyncPath(files_, io::ParentOf(current_));
}

io::Result<bool> DataSwap::IsSealed() const { return io::Exists(files_, io::JoinPath(importing().meta, kSealName)); }

io::Result<void> DataSwap::Recover() const {
  ASSIGN_OR_RETURN(const bool is_sealed, IsSealed());
  ASSIGN_OR_RETURN(const bool has_begun, io::Exists(files_, replaced().meta));
  if (is_sealed && !has_begun) RETURN_IF_ERROR(Commit(Scope::kDirectory));
  const bool was_swapping = is_sealed || has_begun;
  if (was_swapping) RETURN_IF_ERROR(FinishCommit());
  RETURN_IF_ERROR(io::RemoveTree(files_, importing().meta));
  return was_swapping ? Retire() : io::Result<void>();
}

io::Result<void> DataSwap::FinishCommit() const {
  // The last process may have died between a rename and its fsync.
  RETURN_IF_ERROR(io::SyncPath(files_, io::ParentOf(current_)));
  ASSIGN_OR_RETURN(const auto has_current, io::Exists(files_, current_));
  if (has_current) return {};
  ASSIGN_OR_RETURN(const auto has_import, io::Exists(files_, importing().meta));
  // The old data was moved away only after the new data was complete and synced, so the new data wins.
  return RenameDurably(has_import ? importing().meta : replaced().meta, current_);
}

io::Result<std::optional<std::string>> DataSwap::FindObstacle(Scope scope) const {
  const DataPaths paths(current_);
  const std::vector<std::string> moved =
      scope == Scope::kState ? std::vector{paths.state}
                             : std::vector{paths.meta, paths.stores, paths.log, paths.state, paths.snapshot};
  for (const std::string& path : moved) {
    ASSIGN_OR_RETURN(const auto info, files_.Stat(path, io::Links::kDoNotFollow));
    if (info.is_mount_point) return "'" + path + "' is a mount point";
    if (info.kind == io::FileKind::kLink) return "'" + path + "' is a symbolic link";
  }
  return std::nullopt;
}

io::Result<bool> DataSwap::CanReplace(Scope scope) const {
  ASSIGN_OR_RETURN(const auto obstacle, FindObstacle(scope));
  return !obstacle;
}

io::Result<void> DataSwap::Begin(Scope scope) const {
  ASSIGN_OR_RETURN(const auto obstacle, FindObstacle(scope));
  if (obstacle) {
    return std::unexpected(io::Error{
        io::ErrorKind::kIncompatible,
        *obstacle + ", so the data cannot be replaced by a rename; nothing was changed: use a raft_dir whose "
                    "df_meta is on one volume (mount the volume at raft_dir, or link df_meta to a folder on it)"});
  }
  const std::string replacement = scope == Scope::kState ? DataPaths(current_).fetched : importing().meta;
  RETURN_IF_ERROR(io::RemoveTree(files_, replacement));
  return scope == Scope::kState ? io::CreateDirectories(files_, replacement) : CreateLayout(files_, importing());
}

io::Result<void> DataSwap::SyncImport() const {
  const DataPaths paths = importing();
  for (const std::string& path : {paths.log, paths.state, paths.snapshot}) RETURN_IF_ERROR(io::SyncPath(files_, path));
  return {};
}

io::Result<void> DataSwap::Seal() const {
  RETURN_IF_ERROR(SyncImport());
  return io::ReplaceFile(files_, io::JoinPath(importing().meta, kSealName), "");
}

// The old state folder is emptied instead of renamed away, because a df_meta without one would be mistaken for
// upstream's.
io::Result<void> DataSwap::CommitState() const {
  const DataPaths paths(current_);
  DataPaths replaced = paths;
  replaced.state = paths.fetched;
  ASSIGN_OR_RETURN(const auto listing, DataListing::Of(files_, replaced));
  RETURN_IF_ERROR(SyncDataDirectory(files_, replaced, listing));
  ASSIGN_OR_RETURN(const auto corrupt, io::ListIfPresent(files_, paths.state));
  for (const std::string& name : corrupt) RETURN_IF_ERROR(io::RemoveTree(files_, io::JoinPath(paths.state, name)));
  RETURN_IF_ERROR(files_.Rename(paths.fetched, paths.state));
  return io::SyncPath(files_, paths.stores);
}

io::Result<void> DataSwap::Commit(Scope scope) const {
  if (scope == Scope::kState) return CommitState();
  RETURN_IF_ERROR(SyncImport());
  RETURN_IF_ERROR(RenameDurably(current_, replaced().meta));
  return RenameDurably(importing().meta, current_);
}

io::Result<void> DataSwap::Retire() const {
  // Remove the seal, because the next swap renames this folder to importing() in order to delete it.
  RETURN_IF_ERROR(io::RemoveIfPresent(files_, io::JoinPath(current_, kSealName)));
  RETURN_IF_ERROR(io::SyncPath(files_, current_));
  const DataPaths old = replaced();
  ASSIGN_OR_RETURN(const auto listing, DataListing::Of(files_, old));
  if (std::ranges::count(listing.meta, kCorruptionMarkerName) > 0) {
    ASSIGN_OR_RETURN(const auto number, NextCorruptCopyNumber());
    return RenameDurably(old.meta, corrupt_copy(number));
  }
  if (listing.IsUpstream()) {
    // A conversion frees the name upstream_files() before it begins, but an earlier release may have begun this one.
    RETURN_IF_ERROR(SetAsideUpstreamFiles());
    return RenameDurably(old.meta, upstream_files());
  }
  // Rename the folder before removing it, because a partly removed replaced() could be mistaken for upstream's files.
  auto renamed = RenameDurably(old.meta, importing().meta);
  if (!renamed) return renamed.error().kind == io::ErrorKind::kNotFound ? io::Result<void>() : renamed;
  return io::RemoveTree(files_, importing().meta);
}

}  // namespace metasrv::stores
