#include "io/real/directory/sync.h"

#include <cerrno>

#include "common/result.h"
#include "io/files.h"
#include "io/real/log/log_lock.h"

namespace metasrv::io {
namespace {

// Skips what is no regular file: opening a FIFO would block.
Result<void> SyncFiles(FileSystem& files, const std::string& directory, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (name == kLogLockName) continue;
    const std::string path = JoinPath(directory, name);
    ASSIGN_OR_RETURN(const auto info, files.Stat(path, Links::kFollow));
    if (info.kind != FileKind::kFile) continue;
    // A file that this process cannot read is not one of the stores'.
    if (auto synced = SyncPath(files, path); !synced && synced.error().code != EACCES) return synced;
  }
  return names.empty() ? Result<void>() : SyncPath(files, directory);
}

// Follows ".." rather than the text of the path, which may lead through links. Ends at the root of the volume, or at a
// directory that this process may not read, and so has not created.
Result<void> SyncAncestors(FileSystem& files, std::string path) {
  constexpr int kDepthMax = 32;  // for kernels that do not report mount points
  for (int depth = 0; depth < kDepthMax; ++depth) {
    ASSIGN_OR_RETURN(const auto info, files.Stat(path, Links::kFollow));
    if (info.is_mount_point) break;
    path += "/..";
    if (auto synced = SyncPath(files, path); !synced) {
      const int code = synced.error().code;
      return code == EACCES || code == EPERM || code == EROFS || code == EINVAL ? Result<void>() : synced;
    }
  }
  return {};
}

Result<void> SyncPathToLink(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, files.Stat(path, Links::kDoNotFollow));
  if (info.kind != FileKind::kLink) return {};
  RETURN_IF_ERROR(SyncPath(files, ParentOf(path)));
  return SyncAncestors(files, ParentOf(path));
}

}  // namespace

Result<void> SyncDataDirectory(FileSystem& files, const DataPaths& paths, const DataSurvey& survey) {
  Result<void> synced = SyncFiles(files, paths.state, survey.state);
  if (synced && survey.IsUpstream()) synced = SyncFiles(files, paths.log, survey.log);
  if (synced && survey.IsUpstream()) synced = SyncFiles(files, paths.snapshot, survey.snapshot);
  if (synced) synced = SyncPath(files, paths.stores);
  if (synced)
    synced = SyncFiles(files, paths.meta, survey.meta.empty() ? std::vector<std::string>{"VERSION"} : survey.meta);
  if (synced) synced = SyncAncestors(files, paths.meta);
  return synced ? SyncPathToLink(files, paths.meta) : synced;
}

}  // namespace metasrv::io
