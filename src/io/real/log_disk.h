#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/stored_files.h"

namespace metasrv::io {

// Ends the names of a log's files.
inline constexpr std::string_view kSegmentSuffix = ".wal";
// Writes begin and end at multiples of this, as direct access to a disk wants it.
inline constexpr std::size_t kBlockBytes = 4096;

// A file of the log. Its size never changes. Thread-safe, but for one write at a time.
class LogFile : public StoredFile {
 public:
  // Returns when the bytes are durable. Requires: `at`, size and memory are multiples of kBlockBytes. Errors: kIo.
  [[nodiscard]] virtual std::expected<void, Error> Write(std::uint64_t at, std::string_view bytes) = 0;
};

// The directory of one log. Thread-safe, but for the writes that it begins.
class LogDisk {
 public:
  using Result = std::expected<void, Error>;
  using Written = std::move_only_function<void(Result result)>;

  virtual ~LogDisk() = default;
  // Errors, of all: kIo, kNoSpace.
  [[nodiscard]] virtual std::expected<std::vector<std::string>, Error> List() const = 0;
  [[nodiscard]] virtual std::expected<std::shared_ptr<LogFile>, Error> Open(const std::string& name) = 0;
  // Makes a file of zeros, durable with its name. A crash leaves it whole, or none of that name.
  [[nodiscard]] virtual std::expected<std::shared_ptr<LogFile>, Error> Create(const std::string& name,
                                                                              std::uint64_t bytes) = 0;
  // As Create, but the blocks are only allocated where the file system can do that. That saves writing the zeros, and
  // costs each first write to a block a commit of the file system's journal.
  [[nodiscard]] virtual std::expected<std::shared_ptr<LogFile>, Error> Reserve(const std::string& name,
                                                                               std::uint64_t bytes) {
    return Create(name, bytes);
  }
  [[nodiscard]] virtual Result Remove(const std::string& name) = 0;
  [[nodiscard]] virtual std::optional<std::uint64_t> FreeBytes() const = 0;
  // Adds to an error of the kind kNoSpace where there is no room, and that `needed` bytes are needed.
  [[nodiscard]] virtual Error Explain(Error error, std::uint64_t /*needed*/) const { return error; }

  // Begins what LogFile::Write does, and calls `done` on the loop, never from inside the call. False, and nothing was
  // begun, when that is not possible without waiting. `bytes` stays as it is until then. Requires: called on the loop,
  // and no other write of this disk is under way.
  [[nodiscard]] virtual bool BeginWrite(LogFile& file, std::uint64_t at, std::string_view bytes, Written& done) = 0;
  // Waits until that is durable, and drops its `done`. Requires: BeginWrite has begun it, and `done` was not called.
  [[nodiscard]] virtual Result FinishWrite() = 0;
};

}  // namespace metasrv::io
