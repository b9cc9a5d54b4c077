#include "io/real/host/terminal_output.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <iostream>
#include <streambuf>
#include <string>

#include "common/escape.h"
#include "common/terminal_text.h"
#include "io/mutex.h"

namespace metasrv::io {
namespace {

// Writes to a descriptor with control characters escaped. It buffers only the bytes of an incomplete UTF-8 character.
// Thread-safe, as the standard streams are.
class EscapingBuffer final : public std::streambuf {
 public:
  explicit EscapingBuffer(int descriptor) : descriptor_(descriptor) {}

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize size) override {
    const io::MutexLock lock(mutex_);
    pending_.append(bytes, static_cast<std::size_t>(size));
    const std::size_t complete = pending_.size() - IncompleteUtf8Tail(pending_);
    const std::string escaped = EscapeControls(std::string_view(pending_).substr(0, complete), LineFeeds::kKept);
    pending_.erase(0, complete);
    for (std::string_view rest = escaped; !rest.empty();) {
      const ssize_t count = write(descriptor_, rest.data(), rest.size());
      if (count < 0 && errno != EINTR) return 0;
      if (count > 0) rest.remove_prefix(static_cast<std::size_t>(count));
    }
    return size;
  }

  int_type overflow(int_type character) override {
    if (traits_type::eq_int_type(character, traits_type::eof())) return traits_type::not_eof(character);
    const char byte = traits_type::to_char_type(character);
    return xsputn(&byte, 1) == 1 ? character : traits_type::eof();
  }

  const int descriptor_;
  io::Mutex mutex_;
  std::string pending_ ABSL_GUARDED_BY(mutex_);
};

// Installs an EscapingBuffer in `stream`, and redirects the C stream to it too, because Lua and libraries write there.
// The buffers are never destroyed, because the standard streams are flushed after all destructors have run.
void Escape(int descriptor, std::ostream& stream, FILE*& c_stream, int buffering) {
  stream.rdbuf(new EscapingBuffer(descriptor));
  MarkAsTerminal(stream);
  const auto write_to = [](void* target, const char* bytes, std::size_t size) -> ssize_t {
    return static_cast<std::streambuf*>(target)->sputn(bytes, static_cast<std::streamsize>(size));
  };
  FILE* const file = fopencookie(stream.rdbuf(), "w", {.write = write_to});
  if (file == nullptr) throw std::bad_alloc();
  // A failure of setvbuf is ignored, because it only delays the output.
  static_cast<void>(setvbuf(file, nullptr, buffering, BUFSIZ));
  c_stream = file;
}

}  // namespace

std::ostream* EscapeTerminalOutput() {
  if (isatty(STDOUT_FILENO) == 1) Escape(STDOUT_FILENO, std::cout, stdout, _IOLBF);
  if (isatty(STDERR_FILENO) != 1) return nullptr;
  static std::ostream unescaped(std::cerr.rdbuf());
  Escape(STDERR_FILENO, std::cerr, stderr, _IONBF);
  return &unescaped;
}

void EscapePipedErrors() {
  if (isatty(STDERR_FILENO) != 1) Escape(STDERR_FILENO, std::cerr, stderr, _IONBF);
}

}  // namespace metasrv::io
