#include "stores/log/log_directory.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <map>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "io/mutex.h"
#include "stores/disk_space.h"
#include "stores/knobs.h"
#include "stores/log/log_sectors.h"
#include "stores/stored_folder.h"

namespace metasrv::stores {
namespace {

// The suffix of a file while it is being created.
constexpr const char* kTemporarySuffix = ".new";

// Direct I/O is an optimization: without it, writes go through the page cache and are as durable.
void PreferDirect(io::File& file) { static_cast<void>(file.SetDirect(true)); }

// Falls back to buffered I/O on EINVAL: a device with blocks above kBlockBytes accepts O_DIRECT, but rejects the write.
io::Result<void> WriteBlocks(io::File& file, std::uint64_t at, std::string_view bytes) {
  auto written = io::WriteAll(file, at, bytes);
  if (written || written.error().code != EINVAL || !file.SetDirect(false)) return written;
  return io::WriteAll(file, at, bytes);
}

io::Result<void> WriteZeros(io::File& file, std::uint64_t bytes) {
  const std::vector<Block> blocks(std::min(knobs.zeroed_blocks, bytes / kBlockBytes + 1));
  const std::string_view zeros(reinterpret_cast<const char*>(blocks.data()), blocks.size() * kBlockBytes);
  PreferDirect(file);  // later direct writes would only have to evict the zeros from the page cache
  for (std::uint64_t at = 0; at < bytes; at += zeros.size()) {
    RETURN_IF_ERROR(WriteBlocks(file, at, zeros.substr(0, bytes - at)));
  }
  return {};
}

// Ensures that later reads return only durable data. The page cache may hold a copy that was never synced, or a failed
// write, whose pages Linux keeps and marks as clean.
io::Result<void> SyncAndDropCache(io::File& file) {
  RETURN_IF_ERROR(file.Sync());
  auto dropped = file.DropCache();
  return dropped || dropped.error().code == ENOSYS ? io::Result<void>() : dropped;
}

constexpr std::string_view kMarkPrefix = "DURABLE";

// Parses "-<number>" at the start of `text`, and removes it.
bool TakeNumber(std::string_view& text, std::uint64_t& number) {
  if (!text.starts_with('-')) return false;
  const auto [end, error] = std::from_chars(text.data() + 1, text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return error == std::errc();
}

}  // namespace

std::string NameOf(const LogMark& mark) {
  return std::string(kMarkPrefix) + "-" + std::to_string(mark.write) + "-" + std::to_string(mark.file_bytes);
}

std::optional<LogMark> ParseLogMark(std::string_view name) {
  if (!name.starts_with(kMarkPrefix)) return std::nullopt;
  name.remove_prefix(kMarkPrefix.size());
  LogMark mark;
  const bool is_mark = TakeNumber(name, mark.write) && TakeNumber(name, mark.file_bytes) && name.empty();
  return is_mark ? std::optional(mark) : std::nullopt;
}

// The files that CheckFiles verifies. A file stays in the map until its removal begins.
struct LogDirectory::OpenFiles {
  io::Mutex mutex;
  std::map<std::string, std::weak_ptr<const io::File>> by_path ABSL_GUARDED_BY(mutex);
};

LogDirectory::LogDirectory(io::FileSystem& files, std::string path)
    : files_(files), path_(std::move(path)), open_(std::make_shared<OpenFiles>()) {}

io::Result<std::unique_ptr<LogDirectory>> LogDirectory::Open(io::FileSystem& files, const std::string& path,
                                                             LogUse use) {
  std::unique_ptr<LogDirectory> directory(new LogDirectory(files, path));
  if (use == LogUse::kRead) return directory;
  if (auto taken = directory->PrepareForWriting(); !taken) return directory->WithSpaceAdvice(taken.error(), kOpenBytes);
  return directory;
}

io::Result<void> LogDirectory::PrepareForWriting() {
  RETURN_IF_ERROR(io::CreateDirectories(files_, path_));
  RETURN_IF_ERROR(lock_.Take(files_, path_, LogLock::Missing::kCreate));
  ASSIGN_OR_RETURN(const auto names, List());
  for (const std::string& name : names) {
    if (ParseLogMark(name) > ParseLogMark(mark_name_)) mark_name_ = name;
  }
  for (const std::string& name : names) {
    if (!name.ends_with(kTemporarySuffix) && (!ParseLogMark(name) || name == mark_name_)) continue;
    RETURN_IF_ERROR(io::RemoveIfPresent(files_, io::JoinPath(path_, name)));
  }
  return io::SyncPath(files_, path_);
}

// A directory that was just locked exists, so its absence must not pass for an empty log.
io::Result<std::vector<std::string>> LogDirectory::List() const {
  auto names = lock_.held() ? files_.List(path_) : io::ListIfPresent(files_, path_);
  if (names) std::ranges::sort(*names);
  return names;
}

io::Result<std::shared_ptr<const io::StoredFile>> LogDirectory::OpenFile(const std::string& name) const {
  const std::string path = io::JoinPath(path_, name);
  // Open with write access, so that wrong permissions are detected at startup, before the node serves.
  ASSIGN_OR_RETURN(auto file, files_.Open(path, {.write = lock_.held()}));
  if (lock_.held()) {
    if (auto durable = SyncAndDropCache(*file); !durable) return WithSpaceAdvice(durable.error(), kOpenBytes);
  }
  ASSIGN_OR_RETURN(const auto size, file->Size());
  return Track(std::move(file), path, size / kBlockBytes * kBlockBytes);
}

// A failed allocation falls back to writing, which reports the error if it persists.
io::Result<void> LogDirectory::CreateZeroedFile(const std::string& path, std::uint64_t bytes, Blocks blocks) const {
  constexpr io::OpenMode kMode{.write = true, .create = true, .truncate = true, .preallocates = true};
  ASSIGN_OR_RETURN(const auto file, files_.Open(path, kMode));
  if (blocks == Blocks::kWritten || !file->Allocate(bytes)) RETURN_IF_ERROR(WriteZeros(*file, bytes));
  return file->Sync();
}

io::Result<std::shared_ptr<const io::StoredFile>> LogDirectory::Create(const std::string& name, std::uint64_t bytes,
                                                                       Blocks blocks) const {
  const std::string path = io::JoinPath(path_, name);
  const std::string temporary = path + kTemporarySuffix;
  io::Result<void> made = CreateZeroedFile(temporary, bytes, blocks);
  if (made) made = files_.Rename(temporary, path);
  if (made) made = io::SyncPath(files_, path_);
  if (!made) {
    static_cast<void>(files_.Remove(temporary));  // if this fails, the next start removes the file
    return WithSpaceAdvice(made.error(), bytes);
  }
  ASSIGN_OR_RETURN(auto file, files_.Open(path, {}));
  return Track(std::move(file), path, bytes);
}

std::shared_ptr<const io::StoredFile> LogDirectory::Track(std::shared_ptr<const io::File> file, const std::string& path,
                                                          std::uint64_t bytes) const {
  const io::MutexLock lock(open_->mutex);
  open_->by_path[path] = file;
  return AsStoredFile(std::move(file), path, bytes);
}

io::Result<void> LogDirectory::CheckFiles() const {
  const auto open_files = [this] {
    const io::MutexLock lock(open_->mutex);
    return open_->by_path;
  };
  for (const auto& [path, tracked] : open_files()) {
    const std::shared_ptr<const io::File> file = tracked.lock();
    if (file == nullptr) continue;
    ASSIGN_OR_RETURN(const bool is_there, file->IsAt(path));
    if (!is_there && open_files().contains(path))
      return std::unexpected(io::Error{io::ErrorKind::kNotFound, path + " was deleted or replaced"});
  }
  return {};
}

io::Result<void> LogDirectory::Remove(const std::string& name) const {
  {
    const io::MutexLock lock(open_->mutex);
    open_->by_path.erase(io::JoinPath(path_, name));
  }
  RETURN_IF_ERROR(io::RemoveIfPresent(files_, io::JoinPath(path_, name)));
  return io::SyncPath(files_, path_);
}

io::Result<void> LogDirectory::Write(const std::string& name, std::uint64_t at, std::string_view bytes) {
  if (written_ == nullptr || name != written_name_) {
    written_.reset();
    ASSIGN_OR_RETURN(written_, files_.Open(io::JoinPath(path_, name), {.write = true, .sync_writes = true}));
    written_name_ = name;
    PreferDirect(*written_);
  }
  auto written = WriteBlocks(*written_, at, bytes);
  return written ? written : WithSpaceAdvice(written.error(), kOpenBytes);
}

io::Result<void> LogDirectory::SetMark(const LogMark& mark) {
  const std::string name = NameOf(mark);
  if (name == mark_name_) return {};
  const std::string path = io::JoinPath(path_, name);
  io::Result<void> set = mark_name_.empty() ? std::unexpected(io::Error{io::ErrorKind::kNotFound, {}})
                                            : files_.Rename(io::JoinPath(path_, mark_name_), path);
  if (!set && set.error().kind == io::ErrorKind::kNotFound) {
    const auto file = files_.Open(path, {.write = true, .create = true});
    set = file ? (*file)->Sync() : std::unexpected(file.error());
  }
  if (set) set = io::SyncPath(files_, path_);
  if (!set) return WithSpaceAdvice(set.error(), kOpenBytes);
  mark_name_ = name;
  return {};
}

std::unexpected<io::Error> LogDirectory::WithSpaceAdvice(io::Error error, std::uint64_t needed) const {
  return std::unexpected(ExplainSpace(files_, std::move(error), path_, needed));
}

}  // namespace metasrv::stores
