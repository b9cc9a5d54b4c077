#include "stores/open/verdict.h"

#include "io/files.h"

namespace metasrv::stores {
namespace {

constexpr std::string_view kDivergedName = "DIVERGED";
constexpr std::size_t kVerdictBytesMax = 4096;

}  // namespace

io::Result<std::string> ReadVerdict(io::FileSystem& files, const std::string& meta) {
  auto verdict = io::ReadFile(files, io::JoinPath(meta, kDivergedName), kVerdictBytesMax);
  if (!verdict && verdict.error().kind == io::ErrorKind::kNotFound) return "";
  if (verdict && verdict->empty()) return "a leader has found another history in this directory";
  return verdict;
}

io::Result<void> WriteVerdict(io::FileSystem& files, const std::string& meta, const std::string& verdict) {
  return io::ReplaceFile(files, io::JoinPath(meta, kDivergedName), verdict);
}

io::Result<void> RemoveVerdict(io::FileSystem& files, const std::string& meta) {
  return io::RemoveIfPresent(files, io::JoinPath(meta, kDivergedName));
}

}  // namespace metasrv::stores
