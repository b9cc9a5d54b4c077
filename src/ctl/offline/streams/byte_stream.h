#pragma once

#include <cstddef>
#include <expected>
#include <istream>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "io/error.h"

namespace metasrv::ctl {

// Returns "can not <what>: <the system's text for `error`>".
[[nodiscard]] std::unexpected<std::string> CanNot(const std::string& what, const io::Error& error);

// Bytes that come one block after the other. Errors are texts for the operator and end the stream.
class ByteSource {
 public:
  virtual ~ByteSource() = default;
  // Fills the beginning of `to`, which is not empty; 0 only at the end.
  [[nodiscard]] virtual std::expected<std::size_t, std::string> Read(std::span<char> to) = 0;
};

// As ByteSource::Read, from `stream`, which is called `name`. Iterators over a stream throw where this says what is
// wrong.
[[nodiscard]] std::expected<std::size_t, std::string> ReadSome(std::istream& stream, std::span<char> to,
                                                               const std::string& name);

// The first `count` bytes of what is left, fewer only at the end.
[[nodiscard]] inline std::expected<std::string, std::string> ReadFirst(ByteSource& source, std::size_t count) {
  std::string first(count, '\0');
  std::size_t have = 0;
  while (have < count) {
    const auto read = source.Read(std::span(first).subspan(have));
    if (!read) return std::unexpected(read.error());
    if (*read == 0) break;
    have += *read;
  }
  first.resize(have);
  return first;
}

// The bytes of `first`, then those of `rest`, which may be null.
[[nodiscard]] std::unique_ptr<ByteSource> Prepend(std::string first, std::unique_ptr<ByteSource> rest);

// Where bytes go one block after the other.
class ByteSink {
 public:
  virtual ~ByteSink() = default;
  [[nodiscard]] virtual std::expected<void, std::string> Write(std::string_view bytes) = 0;
  // Writes what ends the stream, and everything that was held back. Called once, last.
  [[nodiscard]] virtual std::expected<void, std::string> Finish() = 0;
};

}  // namespace metasrv::ctl
