#include "io/real/host/directory_help.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>

namespace metasrv::io {
namespace {

namespace fs = std::filesystem;

// Reads /etc/passwd directly, because a statically linked program cannot use the system's name services.
std::optional<std::string> FindUserName(uid_t id) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> users(std::fopen("/etc/passwd", "re"), &std::fclose);
  while (const passwd* user = users == nullptr ? nullptr : fgetpwent(users.get())) {
    if (user->pw_uid == id) return user->pw_name;
  }
  return std::nullopt;
}

std::string UserName(uid_t id) { return FindUserName(id).value_or("user " + std::to_string(id)); }

std::string OwnerOf(const fs::path& path) {
  struct stat info {};
  return stat(path.c_str(), &info) == 0 ? UserName(info.st_uid) : "another user";
}

bool MayReadAndWrite(const fs::path& path) {
  std::error_code error;
  const int access = R_OK | W_OK | (fs::is_directory(path, error) ? X_OK : 0);
  return faccessat(AT_FDCWD, path.c_str(), access, AT_EACCESS) == 0;
}

// Returns `dir` if it exists, and otherwise its nearest existing ancestor.
fs::path NearestExisting(const std::string& dir) {
  std::error_code error;
  fs::path path = fs::absolute(dir, error);
  while (path.has_relative_path() && !fs::exists(path, error)) path = path.parent_path();
  return path;
}

// Returns the first path at or below `top` that this process may not both read and write.
std::optional<fs::path> FindInaccessible(const fs::path& top) {
  if (!MayReadAndWrite(top)) return top;
  std::error_code error;
  const auto options = fs::directory_options::skip_permission_denied;
  for (fs::recursive_directory_iterator it(top, options, error), end; !error && it != end; it.increment(error)) {
    if (!MayReadAndWrite(it->path())) return it->path();
  }
  return std::nullopt;
}

// Returns advice about file ownership if missing permissions can explain the failure, and otherwise an empty string.
std::string RemedyOfOwner(const std::string& dir, const fs::path& nearest) {
  std::error_code error;
  const bool exists = fs::exists(dir, error);
  const auto inaccessible =
      exists ? FindInaccessible(nearest) : (MayReadAndWrite(nearest) ? std::nullopt : std::optional(nearest));
  if (!inaccessible) return "";
  const std::string self = UserName(geteuid());
  const std::string problem =
      inaccessible->string() + " belongs to " + OwnerOf(*inaccessible) + ", and this process runs as " + self;
  const std::string login = FindUserName(geteuid()).value_or(std::to_string(geteuid()));
  if (exists) return problem + ": run it as that user, or `chown -R " + login + " " + dir + "`";
  return problem + ", who may not make a directory there: make " + dir + " and give it to " + self;
}

}  // namespace

std::string DirectoryRemedy(const std::string& dir, int code) {
  if (dir.empty()) return "it is empty: name a directory, or remove the setting";
  std::error_code error;
  if (fs::is_symlink(dir, error) && !fs::exists(dir, error)) {
    return dir + " leads to " + fs::read_symlink(dir, error).string() +
           ", which does not exist: mount its volume, or make the directory";
  }
  const fs::path nearest = NearestExisting(dir);
  if (!fs::is_directory(nearest, error)) {
    return nearest.string() + " is a file: name a directory, or move the file away";
  }
  struct statvfs volume {};
  if (statvfs(nearest.c_str(), &volume) == 0 && (volume.f_flag & ST_RDONLY) != 0) {
    return "the file system of " + nearest.string() +
           " is mounted read-only: mount it for writing, or name another directory";
  }
  if (code == EMFILE || code == ENFILE)
    return "raise the limit of open files: `LimitNOFILE` of the unit, or `ulimit -n`";
  if (code == EFBIG) return "raise the limit of file sizes: `LimitFSIZE` of the unit, or `ulimit -f`";
  return code == EACCES || code == EPERM ? RemedyOfOwner(dir, nearest) : "";
}

std::string ExplainDirectory(const std::string& setting, const std::string& dir, const Error& error) {
  const std::string remedy = DirectoryRemedy(dir, error.code);
  return setting + ": " + error.detail + (remedy.empty() ? "" : "; " + remedy);
}

}  // namespace metasrv::io
