#include "io/files.h"

#include <algorithm>
#include <cerrno>

#include "common/result.h"

namespace metasrv::io {

std::string JoinPath(std::string_view directory, std::string_view name) {
  std::string path(directory);
  if (!path.empty() && !path.ends_with('/')) path += '/';
  return path.append(name);
}

std::string ParentOf(std::string_view path) {
  const std::size_t last = path.find_last_not_of('/');
  if (last == std::string_view::npos) return path.empty() ? "." : "/";
  const std::size_t slash = path.rfind('/', last);
  if (slash == std::string_view::npos) return ".";
  const std::size_t parent_last = path.find_last_not_of('/', slash);
  return parent_last == std::string_view::npos ? "/" : std::string(path.substr(0, parent_last + 1));
}

namespace {

// Reads `bytes` bytes at offset `at`, or fewer if the file ends earlier.
Result<std::string> ReadUpTo(const File& file, std::uint64_t at, std::size_t bytes) {
  Result<std::size_t> count = 1;
  std::string read;
  read.resize_and_overwrite(bytes, [&](char* to, std::size_t /*capacity*/) {
    std::size_t done = 0;
    while (done < bytes && count.value_or(0) > 0) {
      count = file.ReadSome(at + done, {to + done, bytes - done});
      done += count.value_or(0);
    }
    return done;
  });
  if (!count) return std::unexpected(count.error());
  return read;
}

}  // namespace

Result<std::string> ReadExactly(const File& file, const std::string& path, std::uint64_t at, std::size_t bytes) {
  auto read = ReadUpTo(file, at, bytes);
  if (!read || read->size() == bytes) return read;
  return std::unexpected(
      Error{ErrorKind::kIo, "read " + path + ": the file ends before byte " + std::to_string(at + bytes)});
}

Result<void> WriteAll(File& file, std::uint64_t at, std::string_view bytes) {
  for (std::size_t done = 0; done < bytes.size();) {
    ASSIGN_OR_RETURN(const auto count, file.WriteSome(at + done, bytes.substr(done)));
    done += count;
  }
  return {};
}

Result<std::string> ReadFile(FileSystem& files, const std::string& path, std::size_t bytes_max) {
  ASSIGN_OR_RETURN(const auto file, files.Open(path, {.sequential = true}));
  return ReadUpTo(*file, 0, bytes_max);
}

Result<void> ReplaceFile(FileSystem& files, const std::string& path, std::string_view bytes) {
  const std::string temp_path = path + ".tmp";
  ASSIGN_OR_RETURN(const auto file, files.Open(temp_path, {.write = true, .create = true, .truncate = true}));
  RETURN_IF_ERROR(WriteAll(*file, 0, bytes));
  RETURN_IF_ERROR(file->Sync());
  RETURN_IF_ERROR(files.Rename(temp_path, path));
  return SyncPath(files, ParentOf(path));
}

Result<bool> Exists(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, files.Stat(path, Links::kFollow));
  return info.kind != FileKind::kAbsent;
}

Result<std::vector<std::string>> ListIfPresent(FileSystem& files, const std::string& path) {
  auto names = files.List(path);
  if (!names && names.error().kind == ErrorKind::kNotFound) return std::vector<std::string>();
  if (names) std::ranges::sort(*names);
  return names;
}

Error ExplainDanglingLink(FileSystem& files, Error error, const std::string& path) {
  const auto target = files.ReadLink(path);
  if (target && !Exists(files, path).value_or(true)) {
    error.detail += "; it is a link to " + *target + ", which does not exist: mount its volume, or make the directory";
  }
  return error;
}

Result<void> CreateDirectories(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, files.Stat(path, Links::kFollow));
  if (info.kind == FileKind::kDirectory) return {};
  if (info.kind != FileKind::kAbsent) return FailedCall(ENOTDIR, "create", path);
  const std::string parent = ParentOf(path);
  if (parent == path) return FailedCall(ENOENT, "create", path);
  RETURN_IF_ERROR(CreateDirectories(files, parent));
  if (auto created = files.CreateDirectory(path); !created) {
    // Another process may have created the directory first, which is fine. A dangling link remains an error.
    const auto now = files.Stat(path, Links::kFollow);
    if (created.error().code != EEXIST || !now || now->kind != FileKind::kDirectory) {
      return std::unexpected(ExplainDanglingLink(files, created.error(), path));
    }
  }
  return SyncPath(files, parent);
}

Result<void> RemoveIfPresent(FileSystem& files, const std::string& path) {
  auto removed = files.Remove(path);
  return removed || removed.error().kind == ErrorKind::kNotFound ? Result<void>() : removed;
}

Result<void> RemoveTree(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, files.Stat(path, Links::kDoNotFollow));
  if (info.kind == FileKind::kAbsent) return {};
  if (info.is_mount_point) return FailedCall(EBUSY, "remove the mount point", path);
  if (info.kind == FileKind::kDirectory) {
    ASSIGN_OR_RETURN(const auto names, ListIfPresent(files, path));
    for (const std::string& name : names) RETURN_IF_ERROR(RemoveTree(files, JoinPath(path, name)));
  }
  return RemoveIfPresent(files, path);
}

Result<void> SyncPath(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, files.Open(path, {}));
  return file->Sync();
}

}  // namespace metasrv::io
