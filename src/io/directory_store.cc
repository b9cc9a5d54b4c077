#include "io/directory_store.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <utility>

#include "common/prng.h"
#include "common/result.h"
#include "io/directory_listing.h"
#include "io/files.h"
#include "io/optional_steps.h"

namespace metasrv::io {
namespace {

constexpr OpenMode kTemporaryFileMode = {.write = true, .create = true, .exclusive = true, .permissions = 0600};
constexpr OpenMode kCopyMode = {
    .write = true, .create = true, .truncate = true, .sequential = true, .permissions = 0600};
constexpr std::size_t kCopyBlockBytes = std::size_t{1} << 20U;
// Creating a file is retried, because a concurrent Delete may remove its new folder while that is still empty.
constexpr int kCreateAttemptsMax = 16;

// Converts kNotFound to kIo, because kNotFound is reserved for a read of a missing object.
std::unexpected<Error> WriteFailure(Error error) {
  if (error.kind == ErrorKind::kNotFound) error.kind = ErrorKind::kIo;
  return std::unexpected(std::move(error));
}

bool IsAbsence(const Error& error) { return error.code == ENOENT || error.code == ENOTDIR; }

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(FileSystem& files, std::string root, ObjectAccess access, std::uint64_t seed)
      : files_(files), root_(std::move(root)), access_(access), seed_(seed), listing_(files, root_) {}

  Result<void> Put(const std::string& name, std::string_view bytes) override {
    ASSIGN_OR_RETURN(const auto upload, BeginUpload(name));
    auto written = upload->Append(bytes);
    if (written) written = upload->Complete();
    if (!written) {
      if (auto aborted = upload->Abort(); !aborted) written.error().detail += "; " + aborted.error().detail;
    }
    return written;
  }

  Result<std::unique_ptr<ObjectUpload>> BeginUpload(const std::string& name) override;

  Result<void> AbortUploads(const std::string& prefix) override {
    RETURN_IF_ERROR(CheckWritable());
    const auto temporaries = FindTemporaryFiles(files_, root_, prefix);
    if (!temporaries) return WriteFailure(temporaries.error());
    for (const std::string& temporary : *temporaries) RETURN_IF_ERROR(Discard(temporary));
    return {};
  }

  Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override {
    RETURN_IF_ERROR(CheckObjectName(name));
    const std::string path = JoinPath(root_, name);
    ASSIGN_OR_RETURN(const auto present, IsOfKind(path, FileKind::kFile, Links::kFollow));
    if (!present) {
      RETURN_IF_ERROR(CheckRoot());
      return FailedCall(ENOENT, "open", path);
    }
    ASSIGN_OR_RETURN(const auto file, files_.Open(path, {}));
    ASSIGN_OR_RETURN(const auto size, file->Size());
    return ReadExactly(*file, path, offset, std::min<std::uint64_t>(bytes, size - std::min(size, offset)));
  }

  Result<std::vector<ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                       std::size_t count) override {
    RETURN_IF_ERROR(CheckRoot());
    return listing_.Page(prefix, after, count);
  }

  Result<void> Delete(const std::string& name) override {
    RETURN_IF_ERROR(CheckWritable());
    RETURN_IF_ERROR(CheckObjectName(name));
    const auto is_folder = IsOfKind(JoinPath(root_, name), FileKind::kDirectory, Links::kFollow);
    if (!is_folder) return WriteFailure(is_folder.error());
    return *is_folder ? Result<void>() : Remove(name);
  }

  std::optional<std::uint64_t> FreeBytes() override {
    const auto free = files_.FreeBytes(root_);
    return free ? std::optional(*free) : std::nullopt;
  }

  void Cancel() override { is_cancelled_ = true; }

  [[nodiscard]] Result<void> CheckWritable() const {
    if (access_ == ObjectAccess::kWrite && !is_cancelled_) return {};
    const char* cause = is_cancelled_ ? ": cancelled" : ": it is open for reading only";
    return std::unexpected(Error{ErrorKind::kIo, "write to " + root_ + cause});
  }

  Result<void> Publish(const std::string& temporary, const std::string& name) {
    auto placed = files_.Rename(JoinPath(root_, temporary), JoinPath(root_, name));
    if (!placed && IsMissing(OptionalStep::kRename, placed.error())) placed = CopyIntoPlace(temporary, name);
    if (!placed) {
      if (IsAbsence(placed.error())) placed.error().detail += "; the upload of " + name + " was aborted";
      return placed;
    }
    RETURN_IF_ERROR(SyncFolders(name));
    return SyncAboveRoot();
  }

  // Removes the temporary file of an upload, and its copy if CopyIntoPlace has begun one.
  Result<void> Discard(const std::string& temporary) {
    const std::string name = ObjectOfTemporary(temporary);
    const auto removed = files_.Remove(JoinPath(root_, temporary));
    if (!removed) return IsAbsence(removed.error()) ? RemoveEmptyFolders(temporary) : removed;
    const std::string mark = UnfinishedMarkName(name);
    ASSIGN_OR_RETURN(const bool is_unfinished, IsOfKind(JoinPath(root_, mark), FileKind::kFile, Links::kFollow));
    if (!is_unfinished) return RemoveEmptyFolders(temporary);
    RETURN_IF_ERROR(Remove(name));
    return Remove(mark);
  }

 private:
  // Stands in for a missing rename. A mark hides the object until it is whole and durable. The process that removes the
  // temporary file decides the outcome, so that Discard in another process never takes an object that was reported as
  // stored.
  Result<void> CopyIntoPlace(const std::string& temporary, const std::string& name) {
    const std::string mark = JoinPath(root_, UnfinishedMarkName(name));
    // An upload that was aborted must not hide an object of the same name.
    RETURN_IF_ERROR(files_.Open(JoinPath(root_, temporary), {}));
    RETURN_IF_ERROR(files_.Open(mark, kCopyMode));
    RETURN_IF_ERROR(SyncDirectoryIfPossible(files_, ParentOf(mark)));
    RETURN_IF_ERROR(Copy(JoinPath(root_, temporary), JoinPath(root_, name)));
    RETURN_IF_ERROR(SyncDirectoryIfPossible(files_, ParentOf(mark)));
    RETURN_IF_ERROR(files_.Remove(JoinPath(root_, temporary)));
    return files_.Remove(mark);
  }

  Result<void> Copy(const std::string& from, const std::string& to) {
    ASSIGN_OR_RETURN(const auto source, files_.Open(from, {}));
    ASSIGN_OR_RETURN(const auto size, source->Size());
    ASSIGN_OR_RETURN(const auto target, files_.Open(to, kCopyMode));
    for (std::uint64_t at = 0; at < size; at += kCopyBlockBytes) {
      ASSIGN_OR_RETURN(const auto block, ReadExactly(*source, from, at, std::min(kCopyBlockBytes, size - at)));
      RETURN_IF_ERROR(WriteAll(*target, at, block));
    }
    return target->Sync();
  }

  Result<void> Remove(const std::string& name) {
    const auto removed = files_.Remove(JoinPath(root_, name));
    return removed || IsAbsence(removed.error()) ? RemoveEmptyFolders(name) : removed;
  }

  // Removes the empty folders above the removed file `name`, and makes all that durable. That is safe, because rmdir
  // fails once a writer has created a file there.
  Result<void> RemoveEmptyFolders(const std::string& name) {
    for (std::string folder = ParentOf(name); folder != "."; folder = ParentOf(folder)) {
      const std::string path = JoinPath(root_, folder);
      if (!IsOfKind(path, FileKind::kDirectory, Links::kDoNotFollow).value_or(false) || !files_.Remove(path)) break;
    }
    return SyncFolders(name);
  }

  Result<bool> IsOfKind(const std::string& path, FileKind kind, Links links) {
    const auto info = files_.Stat(path, links);
    if (!info && !IsAbsence(info.error())) return std::unexpected(info.error());
    return info && info->kind == kind;
  }

  Result<void> CheckRoot() {
    ASSIGN_OR_RETURN(const auto info, files_.Stat(root_, Links::kFollow));
    const bool is_absent = info.kind == FileKind::kAbsent;
    ASSIGN_OR_RETURN(const bool is_new, is_absent&& access_ == ObjectAccess::kWrite ? MayCreateRoot() : false);
    if (info.kind == FileKind::kDirectory || is_new) return {};
    const char* cause = is_absent ? " does not exist: check the path, and that its volume is mounted"
                                  : " is not a directory: give the directory of the archive";
    return std::unexpected(Error{ErrorKind::kIo, root_ + cause});
  }

  // A root that cannot be created is more likely a volume that is not mounted than an empty archive.
  Result<bool> MayCreateRoot() {
    std::string path = root_;
    for (FileInfo info; ParentOf(path) != path; path = ParentOf(path)) {
      ASSIGN_OR_RETURN(info, files_.Stat(path, Links::kDoNotFollow));
      if (info.kind != FileKind::kAbsent) break;
    }
    ASSIGN_OR_RETURN(const bool is_folder, IsOfKind(path, FileKind::kDirectory, Links::kFollow));
    return is_folder ? files_.MayCreateIn(path) : false;
  }

  // Fsyncs all folders from `name` up to the root, because another process may have created one and died before its
  // fsync.
  Result<void> SyncFolders(std::string name) {
    while (name != ".") {
      name = ParentOf(name);
      const auto synced = SyncDirectoryIfPossible(files_, name == "." ? root_ : JoinPath(root_, name));
      if (!synced && !IsAbsence(synced.error())) return synced;
    }
    return {};
  }

  // Fsyncs the ancestors of the root, once. A read-only ancestor is skipped, because no writer can have created a
  // directory in it.
  Result<void> SyncAboveRoot() {
    if (is_root_durable_) return {};
    for (std::string path = root_; ParentOf(path) != path; path = ParentOf(path)) {
      const auto synced = SyncDirectoryIfPossible(files_, ParentOf(path));
      if (!synced && synced.error().code != EROFS) return synced;
    }
    is_root_durable_ = true;
    return {};
  }

  OptionalSyncs files_;
  const std::string root_;
  const ObjectAccess access_;
  const std::uint64_t seed_;
  DirectoryListing listing_;
  std::atomic<std::uint64_t> upload_count_ = 0;
  std::atomic<bool> is_root_durable_ = false;
  std::atomic<bool> is_cancelled_ = false;
};

class DirectoryUpload final : public ObjectUpload {
 public:
  DirectoryUpload(DirectoryStore& store, std::string name, std::string temporary, std::unique_ptr<File> file)
      : store_(store), name_(std::move(name)), temporary_(std::move(temporary)), file_(std::move(file)) {}

  Result<void> Append(std::string_view bytes) override {
    const std::uint64_t at = std::exchange(size_, size_ + bytes.size());
    RETURN_IF_ERROR(store_.CheckWritable());
    const auto written = WriteAll(*file_, at, bytes);
    return written ? written : WriteFailure(written.error());
  }

  Result<void> Complete() override {
    RETURN_IF_ERROR(file_->Sync());
    file_.reset();  // a mounted bucket shows a file's bytes only after it is closed
    const auto published = store_.Publish(temporary_, name_);
    return published ? published : WriteFailure(published.error());
  }

  Result<void> Abort() override {
    file_.reset();  // NFS renames a removed file that is still open, which would keep its folder
    return store_.Discard(temporary_);
  }

 private:
  DirectoryStore& store_;
  const std::string name_;
  const std::string temporary_;
  std::unique_ptr<File> file_;
  std::uint64_t size_ = 0;
};

Result<std::unique_ptr<ObjectUpload>> DirectoryStore::BeginUpload(const std::string& name) {
  RETURN_IF_ERROR(CheckWritable());
  RETURN_IF_ERROR(CheckObjectName(name));
  // A name is never used twice: the writer of an aborted upload would rename the next writer's unfinished file.
  const std::string temporary = TemporaryName(name, MixHash(MixHash(0, seed_), upload_count_++));
  const std::string path = JoinPath(root_, temporary);
  for (int attempt = 1;; ++attempt) {
    const auto folder = CreateDirectories(files_, ParentOf(path));
    auto file = folder ? files_.Open(path, kTemporaryFileMode) : std::unexpected(folder.error());
    if (file) return std::make_unique<DirectoryUpload>(*this, name, temporary, std::move(*file));
    const bool may_be_race = file.error().code == ENOENT || file.error().code == EEXIST;
    if (!may_be_race || attempt == kCreateAttemptsMax) return WriteFailure(file.error());
  }
}

}  // namespace

std::unique_ptr<ObjectStore> OpenDirectoryStore(FileSystem& files, std::string root, ObjectAccess access,
                                                std::uint64_t seed) {
  return std::make_unique<DirectoryStore>(files, std::move(root), access, seed);
}

}  // namespace metasrv::io
