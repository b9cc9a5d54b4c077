#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "archive/bucket.h"
#include "archive/object_encoder.h"
#include "archive/requests.h"
#include "backup/export/exporter.h"
#include "common/pull.h"

namespace metasrv::archive {

// Returns an export source for `state`, with a log that is purged up to the last applied entry. Requires: the state has
// applied an entry.
[[nodiscard]] backup::Source BackupOfState(std::shared_ptr<const sm::Reader> state);

// Uploads a full backup of a state snapshot, in steps of bounded work. The leader's FullBackups drives it. All calls
// block.
class FullUpload {
 public:
  // Reads the index and the state hash from `state` itself, so that the object name cannot disagree with the content.
  // Requires: the state has applied an entry; none of its entries is later than `time`.
  FullUpload(Bucket bucket, const HistoryId& history, std::shared_ptr<const sm::Reader> state, WallMillis time,
             std::uint64_t tag);
  FullUpload(const FullUpload&) = delete;
  FullUpload& operator=(const FullUpload&) = delete;

  // Uploads about `bytes` of content, and returns true when the backup is complete.
  // Errors: those of the store; kCorrupt if the rows do not match the state hash. After an error, only Abort may be
  // called.
  [[nodiscard]] io::Result<bool> Step(std::size_t bytes);
  [[nodiscard]] io::Result<void> Abort();

  [[nodiscard]] const FullBackup& full() const { return full_; }
  [[nodiscard]] std::uint64_t uploaded_bytes() const { return uploaded_bytes_; }

 private:
  // Appends about `bytes` of the binary backup to `content`. Returns false when only the end marker is left.
  [[nodiscard]] bool NextParts(std::size_t bytes, std::string& content);
  [[nodiscard]] io::Result<void> Upload(const std::string& name, std::string_view content, bool is_last);

  const Bucket bucket_;
  const std::shared_ptr<const sm::Reader> state_;
  FullBackup full_;
  std::optional<RequestsEncoder> requests_;
  std::optional<Pull<pb::BackupPart>> parts_;
  backup::BinaryEncoder binary_;
  std::unique_ptr<io::ObjectUpload> upload_;
  std::optional<ObjectEncoder> encoder_;
  std::uint64_t uploaded_bytes_ = 0;
};

}  // namespace metasrv::archive
