#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "backup/format/binary.h"
#include "ctl/offline/streams/byte_stream.h"
#include "ctl/offline/streams/write_queue.h"
#include "ctl/offline/terminal/terminal.h"
#include "io/file_system.h"

namespace metasrv::ctl {

// Writes a backup line by line, compressed if the name of its file ends in ".zst" or ".gz", and in the binary form if
// it ends in ".rows.zst". No reader accepts what is written before Finish() (unfinished.h).
//
// A regular file gets its name when it is complete and durable. Until then, and after a failure, the lines so far are
// in "<db>.partial", and the old file stays. A file that cannot be replaced is overwritten instead: at the end, or at
// once if its directory takes no other file. The file system may lack any optional step (io/optional_steps.h).
class BackupWriter {
 public:
  enum class OldFile : std::uint8_t { kMayBeEmptied, kMustStay };

  [[nodiscard]] static bool IsBinary(std::string_view db) { return db.ends_with(".rows.zst"); }

  // An empty `db` stands for standard output, which gets plain text. `terminal` must outlive the writer. With
  // kMustStay, returns null if writing would have to begin by emptying the file `db`.
  [[nodiscard]] static std::expected<std::unique_ptr<BackupWriter>, std::string> Open(
      const Terminal& terminal, const std::string& db, OldFile old_file = OldFile::kMayBeEmptied);
  // Durably renames or copies the file that `db` leads to, and returns the new name, which was free.
  [[nodiscard]] static std::expected<std::string, std::string> SetAside(const Terminal& terminal,
                                                                        const std::string& db);
  // Writes the lines so far, if Finish() was not called.
  ~BackupWriter();
  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  // Adds the "\n".
  [[nodiscard]] std::expected<void, std::string> Write(std::string_view line);
  // Returns how many lines `part` stands for. Requires: the backup is binary.
  [[nodiscard]] std::expected<std::uint64_t, std::string> Write(pb::BackupPart part);
  // Must be called once, after the last line. `before_replacing` runs when "<db>.partial" is complete and durable, and
  // its error leaves the old file in place.
  using Step = std::function<std::expected<void, std::string>()>;
  [[nodiscard]] std::expected<void, std::string> Finish(Step before_replacing = {});

  // Returns the file that holds the lines of a failed export, or an empty string for a stream.
  [[nodiscard]] const std::string& partial_name() const { return partial_name_; }

 private:
  explicit BackupWriter(io::Workers& workers) : queue_(workers, "export") {}
  [[nodiscard]] std::expected<void, std::string> Flush();

  std::string partial_name_;
  Step before_replacing_;
  std::unique_ptr<ByteSink> sink_;
  std::optional<backup::BinaryEncoder> binary_;
  std::string block_;
  bool finished_ = false;
  WriteQueue queue_;  // compresses and writes the blocks; last, because its jobs use `sink_`
};

}  // namespace metasrv::ctl
