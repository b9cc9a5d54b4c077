#include "stores/directory/pinned_files.h"

#include <algorithm>
#include <utility>

#include "common/result.h"
#include "io/files.h"

namespace metasrv::stores {

io::Result<void> PinnedFiles::Pin(const std::string& path) {
  RETURN_IF_ERROR(Check(path));
  auto directory = base_.Open(path, {});
  if (!directory && directory.error().kind != io::ErrorKind::kNotFound) return std::unexpected(directory.error());
  if (directory) pins_[path] = *std::move(directory);
  return {};
}

io::Result<void> PinnedFiles::Check(const std::string& path) const {
  const auto contains_path = [&path](const auto& pin) { return path.starts_with(io::JoinPath(pin.first, "")); };
  const auto innermost = std::find_if(pins_.rbegin(), pins_.rend(), contains_path);
  if (innermost == pins_.rend()) return {};
  const auto& [pinned, directory] = *innermost;
  ASSIGN_OR_RETURN(const bool is_in_place, directory->IsAt(pinned));
  if (is_in_place) return {};
  return std::unexpected(
      io::Error{io::ErrorKind::kIo, "'" + pinned +
                                        "' is no longer the directory that this process has opened: it was deleted or "
                                        "replaced, or a volume was mounted over it. Nothing was changed there"});
}

io::Result<std::unique_ptr<io::File>> PinnedFiles::Open(const std::string& path, io::OpenMode mode) {
  if (mode.write || mode.create) RETURN_IF_ERROR(Check(path));
  return base_.Open(path, mode);
}

io::Result<void> PinnedFiles::CreateDirectory(const std::string& path) {
  RETURN_IF_ERROR(Check(path));
  return base_.CreateDirectory(path);
}

io::Result<void> PinnedFiles::Rename(const std::string& from, const std::string& to) {
  RETURN_IF_ERROR(Check(from));
  return base_.Rename(from, to);
}

io::Result<void> PinnedFiles::Remove(const std::string& path) {
  RETURN_IF_ERROR(Check(path));
  return base_.Remove(path);
}

}  // namespace metasrv::stores
