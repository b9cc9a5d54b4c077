#include "io/sim/disk/sim_file_system.h"

#include <algorithm>
#include <cerrno>

#include "common/check.h"
#include "common/result.h"
#include "io/sim/disk/sim_file.h"

namespace metasrv::io {
namespace {

constexpr int kLinksMax = 40;

std::shared_ptr<SimInode> NewInode(FileKind kind) {
  auto inode = std::make_shared<SimInode>();
  inode->kind = kind;
  return inode;
}

// Removes the first component from `path`, and returns it. Returns "" if no component is left.
std::string_view TakeComponent(std::string_view& path) {
  path.remove_prefix(std::min(path.find_first_not_of('/'), path.size()));
  const std::string_view name = path.substr(0, path.find('/'));
  path.remove_prefix(name.size());
  return name;
}

// Returns the errno with which removing or replacing `inode` fails, or 0 if that is allowed.
int UnlinkErrorOf(const SimInode& inode) {
  if (inode.is_mount_point) return EBUSY;
  return inode.entries.empty() ? 0 : ENOTEMPTY;
}

}  // namespace

const char* ToString(FileCall call) {
  switch (call) {
    case FileCall::kOpen: return "open";
    case FileCall::kStat:
    case FileCall::kSize: return "stat";
    case FileCall::kList: return "list";
    case FileCall::kReadLink: return "read the link";
    case FileCall::kFreeBytes: return "get the free space of";
    case FileCall::kCreateDirectory: return "create";
    case FileCall::kRename: return "rename";
    case FileCall::kRemove: return "remove";
    case FileCall::kRead: return "read";
    case FileCall::kWrite: return "write";
    case FileCall::kSync: return "sync";
    case FileCall::kDropCache: return "evict from the page cache";
    case FileCall::kAllocate: return "allocate";
    case FileCall::kSetDirect: return "set direct I/O for";
    case FileCall::kLock: return "lock";
  }
  return "?";
}

SimFileSystem::SimFileSystem(std::uint64_t seed, FileSystemTraits traits) : prng_(seed), traits_(traits) {
  Load(nullptr);
}

void SimFileSystem::Restart() {
  is_halted_ = false;
  ++epoch_;
}

void SimFileSystem::CutPower() {
  Halt();
  root_->CutPower(prng_);
}

void SimFileSystem::Load(const Image& image, bool is_synced) {
  root_ = image ? image->Copy(is_synced) : NewInode(FileKind::kDirectory);
  root_->is_mount_point = true;
  Restart();
}

void SimFileSystem::CreateLink(const std::string& path, std::string target) {
  const auto resolved = Resolve(path, Links::kDoNotFollow);
  CHECK(resolved.has_value() && resolved->inode == nullptr);
  const auto link = NewInode(FileKind::kLink);
  link->target = std::move(target);
  resolved->parent->entries[resolved->name] = resolved->parent->durable_entries[resolved->name] = link;
}

void SimFileSystem::Mount(const std::string& path) {
  const auto resolved = Resolve(path, Links::kFollow);
  CHECK(resolved.has_value() && resolved->inode != nullptr);
  resolved->inode->is_mount_point = true;
}

CallFault SimFileSystem::Intercept(FileCall call, const std::string& path, std::uint64_t epoch) {
  if (is_halted_ || epoch != epoch_) return {.error = EIO};
  CallFault fault = interceptor_ ? interceptor_(call, path) : CallFault();
  if (fault.halts) {
    Halt();
    fault.error = EIO;
  }
  return fault;
}

std::expected<SimFileSystem::ResolvedPath, int> SimFileSystem::Resolve(std::string_view path, Links links) const {
  if (path.empty()) return std::unexpected(ENOENT);
  std::vector<const std::shared_ptr<SimInode>*> walked = {&root_};
  std::string expanded;  // the rest of the path after a link
  std::string_view last;
  for (int followed = 0; path.find_first_not_of('/') != std::string_view::npos;) {
    SimInode& directory = **walked.back();
    if (directory.kind != FileKind::kDirectory) return std::unexpected(ENOTDIR);
    last = TakeComponent(path);
    const bool is_last = path.find_first_not_of('/') == std::string_view::npos;
    if (last == ".." && walked.size() > 1) walked.pop_back();
    if (last == "." || last == "..") continue;
    const auto entry = directory.entries.find(last);
    if (entry == directory.entries.end() && is_last) return ResolvedPath{&directory, std::string(last), nullptr};
    if (entry == directory.entries.end()) return std::unexpected(ENOENT);
    if (entry->second->kind != FileKind::kLink || (is_last && links == Links::kDoNotFollow)) {
      walked.push_back(&entry->second);
      continue;
    }
    if (++followed > kLinksMax) return std::unexpected(ELOOP);
    if (entry->second->target.starts_with('/')) walked.resize(1);
    expanded = entry->second->target + std::string(path);
    path = expanded;
    last = {};
  }
  return ResolvedPath{walked.size() > 1 ? walked.end()[-2]->get() : nullptr, std::string(last), *walked.back()};
}

Result<SimFileSystem::ResolvedPath> SimFileSystem::Find(FileCall call, const std::string& path, Links links) {
  if (const int error = Intercept(call, path, epoch_).error; error != 0) return FailedCall(error, ToString(call), path);
  auto resolved = Resolve(path, links);
  if (!resolved) return FailedCall(resolved.error(), ToString(call), path);
  return *std::move(resolved);
}

Result<SimFileSystem::ResolvedPath> SimFileSystem::FindPresent(FileCall call, const std::string& path, Links links) {
  auto resolved = Find(call, path, links);
  if (resolved && resolved->inode == nullptr) return FailedCall(ENOENT, ToString(call), path);
  return resolved;
}

Result<std::unique_ptr<File>> SimFileSystem::Open(const std::string& path, OpenMode mode) {
  const Links links = mode.exclusive ? Links::kDoNotFollow : Links::kFollow;
  ASSIGN_OR_RETURN(auto resolved,
                   mode.create ? Find(FileCall::kOpen, path, links) : FindPresent(FileCall::kOpen, path, links));
  if (mode.exclusive && resolved.inode != nullptr) return FailedCall(EEXIST, "create", path);
  if (resolved.inode == nullptr) {
    resolved.inode = NewInode(FileKind::kFile);
    resolved.parent->ChangeEntries({.to = resolved.name, .inode = resolved.inode});
  }
  if (resolved.inode->kind == FileKind::kDirectory && (mode.write || mode.create))
    return FailedCall(EISDIR, "open", path);
  if (mode.truncate) resolved.inode->data.Truncate();
  return std::make_unique<SimFile>(*this, resolved.inode, path, mode);
}

Result<FileInfo> SimFileSystem::Stat(const std::string& path, Links links) {
  const auto resolved = FindPresent(FileCall::kStat, path, links);
  if (!resolved && resolved.error().code == ENOENT) return FileInfo();
  if (!resolved) return std::unexpected(resolved.error());
  return FileInfo{resolved->inode->kind, resolved->inode->data.size(), resolved->inode->is_mount_point};
}

Result<std::vector<std::string>> SimFileSystem::List(const std::string& path) {
  ASSIGN_OR_RETURN(const auto resolved, FindPresent(FileCall::kList, path, Links::kFollow));
  if (resolved.inode->kind != FileKind::kDirectory) return FailedCall(ENOTDIR, "list", path);
  std::vector<std::string> names;
  for (const auto& [name, inode] : resolved.inode->entries) names.push_back(name);
  for (std::size_t left = names.size(); left > 1; --left) std::swap(names[left - 1], names[prng_.Below(left)]);
  return names;
}

Result<std::string> SimFileSystem::ReadLink(const std::string& path) {
  ASSIGN_OR_RETURN(const auto resolved, FindPresent(FileCall::kReadLink, path, Links::kDoNotFollow));
  if (resolved.inode->kind != FileKind::kLink) return FailedCall(EINVAL, "read the link", path);
  return resolved.inode->target;
}

Result<std::uint64_t> SimFileSystem::FreeBytes(const std::string& path) {
  RETURN_IF_ERROR(FindPresent(FileCall::kFreeBytes, path, Links::kFollow));
  return free_bytes_;
}

Result<bool> SimFileSystem::MayCreateIn(const std::string& path) {
  RETURN_IF_ERROR(FindPresent(FileCall::kStat, path, Links::kFollow));
  return true;
}

Result<void> SimFileSystem::CreateDirectory(const std::string& path) {
  ASSIGN_OR_RETURN(const auto resolved, Find(FileCall::kCreateDirectory, path, Links::kDoNotFollow));
  if (resolved.inode != nullptr) return FailedCall(EEXIST, "create", path);
  resolved.parent->ChangeEntries({.to = resolved.name, .inode = NewInode(FileKind::kDirectory)});
  return {};
}

Result<void> SimFileSystem::Rename(const std::string& from, const std::string& to) {
  ASSIGN_OR_RETURN(const auto source, FindPresent(FileCall::kRename, from, Links::kDoNotFollow));
  const auto target = Resolve(to, Links::kDoNotFollow);
  if (!target) return FailedCall(target.error(), "rename", from);
  CHECK(source.parent == target->parent);
  if (source.inode == target->inode) return {};
  int error = source.inode->is_mount_point ? EBUSY : 0;
  if (error == 0 && target->inode != nullptr) {
    const bool is_directory = source.inode->kind == FileKind::kDirectory;
    const int mismatch = is_directory ? ENOTDIR : EISDIR;
    error = is_directory != (target->inode->kind == FileKind::kDirectory) ? mismatch : UnlinkErrorOf(*target->inode);
  }
  if (error != 0) return FailedCall(error, "rename", from);
  source.parent->ChangeEntries({source.name, target->name, source.inode});
  return {};
}

Result<void> SimFileSystem::Remove(const std::string& path) {
  ASSIGN_OR_RETURN(const auto resolved, FindPresent(FileCall::kRemove, path, Links::kDoNotFollow));
  if (const int error = UnlinkErrorOf(*resolved.inode); error != 0) return FailedCall(error, "remove", path);
  resolved.parent->ChangeEntries({.from = resolved.name, .inode = resolved.inode});
  return {};
}

}  // namespace metasrv::io
