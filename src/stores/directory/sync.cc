#include "stores/directory/sync.h"

#include <cerrno>

#include "common/result.h"
#include "io/files.h"
#include "stores/log/log_lock.h"

namespace metasrv::stores {
namespace {

// Fsyncs the named files and their directory. Only regular files are opened, because opening a FIFO would block.
io::Result<void> SyncFiles(io::FileSystem& files, const std::string& directory, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (name == kLogLockName) continue;
    const std::string path = io::JoinPath(directory, name);
    ASSIGN_OR_RETURN(const auto info, files.Stat(path, io::Links::kFollow));
    if (info.kind != io::FileKind::kFile) continue;
    // A file that this process may not read does not belong to the stores.
    if (auto synced = io::SyncPath(files, path); !synced && synced.error().code != EACCES) return synced;
  }
  return names.empty() ? io::Result<void>() : io::SyncPath(files, directory);
}

// Fsyncs the ancestors of `path`. It follows ".." instead of shortening the path, which may contain links. It stops at
// the root of the volume, or at a directory that this process may not read and therefore has not created.
io::Result<void> SyncAncestors(io::FileSystem& files, std::string path) {
  constexpr int kDepthMax = 32;  // for kernels that do not report mount points
  for (int depth = 0; depth < kDepthMax; ++depth) {
    ASSIGN_OR_RETURN(const auto info, files.Stat(path, io::Links::kFollow));
    if (info.is_mount_point) break;
    path += "/..";
    if (auto synced = io::SyncPath(files, path); !synced) {
      const int code = synced.error().code;
      return code == EACCES || code == EPERM || code == EROFS || code == EINVAL ? io::Result<void>() : synced;
    }
  }
  return {};
}

io::Result<void> SyncPathToLink(io::FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, files.Stat(path, io::Links::kDoNotFollow));
  if (info.kind != io::FileKind::kLink) return {};
  RETURN_IF_ERROR(io::SyncPath(files, io::ParentOf(path)));
  return SyncAncestors(files, io::ParentOf(path));
}

}  // namespace

io::Result<void> SyncDataDirectory(io::FileSystem& files, const DataPaths& paths, const DataListing& listing) {
  io::Result<void> synced = SyncFiles(files, paths.state, listing.state);
  if (synced && listing.IsUpstream()) synced = SyncFiles(files, paths.log, listing.log);
  if (synced && listing.IsUpstream()) synced = SyncFiles(files, paths.snapshot, listing.snapshot);
  if (synced) synced = io::SyncPath(files, paths.stores);
  if (synced)
    synced = SyncFiles(files, paths.meta, listing.meta.empty() ? std::vector<std::string>{"VERSION"} : listing.meta);
  if (synced) synced = SyncAncestors(files, paths.meta);
  return synced ? SyncPathToLink(files, paths.meta) : synced;
}

}  // namespace metasrv::stores
