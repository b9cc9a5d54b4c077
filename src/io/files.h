#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/file_system.h"

// Operations that consist of several FileSystem calls. They return the errors of those calls.
namespace metasrv::io {

[[nodiscard]] std::string JoinPath(std::string_view directory, std::string_view name);
// Returns the parent directory: "." for a relative path of one component, and "/" for "/".
[[nodiscard]] std::string ParentOf(std::string_view path);

// Reads `bytes` bytes at offset `at`, and fails if the file ends earlier. `path` is only for the error message.
[[nodiscard]] Result<std::string> ReadExactly(const File& file, const std::string& path, std::uint64_t at,
                                              std::size_t bytes);
[[nodiscard]] Result<void> WriteAll(File& file, std::uint64_t at, std::string_view bytes);
// Reads the file from its start, up to `bytes_max` bytes.
[[nodiscard]] Result<std::string> ReadFile(FileSystem& files, const std::string& path, std::size_t bytes_max);
// Writes a file through `path`.tmp and a rename: a crash leaves the old content or the new one. Durable on return.
[[nodiscard]] Result<void> ReplaceFile(FileSystem& files, const std::string& path, std::string_view bytes);

[[nodiscard]] Result<bool> Exists(FileSystem& files, const std::string& path);
// Returns the sorted names in a directory, or no names if the directory is absent.
[[nodiscard]] Result<std::vector<std::string>> ListIfPresent(FileSystem& files, const std::string& path);

// If `path` is a dangling symbolic link, adds the link's target and a remedy to `error`.
[[nodiscard]] Error ExplainDanglingLink(FileSystem& files, Error error, const std::string& path);

// Creates `path` and its missing parents. Each new directory is durable on return.
[[nodiscard]] Result<void> CreateDirectories(FileSystem& files, const std::string& path);
[[nodiscard]] Result<void> RemoveIfPresent(FileSystem& files, const std::string& path);
// Removes `path` and everything in it, if it is present. Removes a link, not its target, and fails at a mount point.
[[nodiscard]] Result<void> RemoveTree(FileSystem& files, const std::string& path);

// Calls fsync on a file or a directory.
[[nodiscard]] Result<void> SyncPath(FileSystem& files, const std::string& path);

}  // namespace metasrv::io
