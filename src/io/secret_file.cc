#include "io/secret_file.h"

#include <cerrno>
#include <map>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>

#include "common/text_encoding.h"
#include "common/utf8.h"
#include "io/files.h"

namespace metasrv::io {
namespace {

constexpr std::size_t kSecretBytesMax = std::size_t{1} << 20U;

// The content of a pipe, which can be read only once. Each pipe has its own mutex, because opening a FIFO blocks until
// it has a writer.
struct CachedPipe {
  std::mutex mutex;
  std::optional<std::string> bytes;
};

CachedPipe& PipeAt(const std::string& path) {
  static std::mutex mutex;
  static auto* const pipes = new std::map<std::string, CachedPipe>();  // never destroyed: a reader may block until exit
  const std::lock_guard lock(mutex);
  return (*pipes)[path];
}

Result<std::string> ReadPipeOnce(FileSystem& files, const std::string& path) {
  CachedPipe& pipe = PipeAt(path);
  const std::lock_guard lock(pipe.mutex);
  if (pipe.bytes) return *pipe.bytes;
  auto bytes = ReadFile(files, path, kSecretBytesMax + 1);
  if (bytes) pipe.bytes = *bytes;
  return bytes;
}

const char* FormatWarningOf(std::string_view bytes, std::string_view exact, std::string_view text) {
  const DetectedEncoding beginning = DetectEncoding(bytes);
  if (beginning.encoding != DetectedEncoding::Encoding::kUtf8) return "is UTF-16";
  if (beginning.mark_bytes > 0) return "begins with a byte order mark";
  if (text != exact) return "has blanks or empty lines around its text";
  if (text.contains('\n')) return "has several lines";
  return IsUtf8(text) ? "" : "is not UTF-8";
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

Password ParsePassword(std::string_view bytes) {
  std::string exact(bytes);
  if (exact.ends_with('\n')) exact.resize(exact.size() - (exact.ends_with("\r\n") ? 2 : 1));
  const std::string text(TrimSpace(DecodeText(bytes).value_or(exact)));
  Password password{exact, text == exact ? "" : text, FormatWarningOf(bytes, exact, text)};
  // The login handshake carries only UTF-8, so a password that is not UTF-8 has never logged a client in.
  if (!IsUtf8(exact) && IsUtf8(text) && !text.empty()) std::swap(password.value, password.alternate);
  return password;
}

}  // namespace metasrv::io
