#include "io/secret_file.h"

#include <cerrno>
#include <map>
#include <optional>
#include <system_error>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "io/files.h"
#include "io/mutex.h"
#include "io/text_encoding.h"

namespace metasrv::io {
namespace {

constexpr std::size_t kSecretBytesMax = std::size_t{1} << 20U;

// The content of a pipe, which can be read only once. Each pipe has its own mutex, because opening a FIFO blocks until
// it has a writer.
struct CachedPipe {
  Mutex mutex;
  std::optional<std::string> bytes ABSL_GUARDED_BY(mutex);
};

CachedPipe& PipeAt(const std::string& path) {
  static Mutex mutex;
  static auto* const pipes = new std::map<std::string, CachedPipe>();  // never destroyed: a reader may block until exit
  const MutexLock lock(mutex);
  return (*pipes)[path];
}

Result<std::string> ReadPipeOnce(FileSystem& files, const std::string& path) {
  CachedPipe& pipe = PipeAt(path);
  const MutexLock lock(pipe.mutex);
  if (pipe.bytes) return *pipe.bytes;
  auto bytes = ReadFile(files, path, kSecretBytesMax + 1);
  if (bytes) pipe.bytes = *bytes;
  return bytes;
}

}  // namespace

Result<std::string> ReadSecretFile(FileSystem& files, const std::string& path) {
  // If Stat fails, so does Open, which then names the cause.
  const bool is_pipe = files.Stat(path, Links::kFollow).value_or(FileInfo()).kind == FileKind::kOther;
  auto bytes = is_pipe ? ReadPipeOnce(files, path) : ReadFile(files, path, kSecretBytesMax + 1);
  if (bytes && bytes->size() > kSecretBytesMax) return FailedCall(EFBIG, "read at most 1 MiB of", path);
  return bytes;
}

std::expected<std::string, std::string> ReadTextFile(FileSystem& files, const std::string& path) {
  const auto bytes = ReadSecretFile(files, path);
  if (!bytes) return std::unexpected(std::generic_category().message(bytes.error().code));
  return DecodeText(*bytes);
}

std::expected<std::string, std::string> ParseSecret(std::string_view bytes) {
  ASSIGN_OR_RETURN(const std::string text, DecodeText(bytes));
  return std::string(TrimSpace(text));
}

}  // namespace metasrv::io
