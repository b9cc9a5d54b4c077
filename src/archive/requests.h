#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "archive/object_reader.h"
#include "sm/store.h"

// The requests object of a full backup holds the request ids that the state remembers (sm/dedup.h), which a backup
// lacks. Without them, a replay would apply a retried write twice if the full backup lies between the two
// attempts. That of a JSON backup also holds the expiry rows that an import would not reproduce (ArchivedExpiry).
namespace metasrv::archive {

// Produces the content of a requests object in steps, for FullUpload.
class RequestsEncoder {
 public:
  // `state` must not change, and must outlive the encoder.
  explicit RequestsEncoder(const sm::Reader& state) : state_(state) {}
  // Reads about `bytes` of rows, and appends their records to `content`. Returns false after the last record.
  [[nodiscard]] bool Next(std::size_t bytes, std::string& content);

 private:
  const sm::Reader& state_;
  std::unique_ptr<sm::Iterator> request_queue_;  // scans the queue of remembered requests, oldest first
};

// Returns the log time of the last command that `full` contains. Errors: those of ObjectReader.
[[nodiscard]] io::Result<WallMillis> ReadLogTime(const Bucket& bucket, const FullBackup& full);

// Reads a requests object, and passes its rows to `write` in bounded batches. The request rows are consistent with each
// other whatever the object contains. Returns `state_hash`, updated for the written rows. Errors: those of `reader` and
// of `write`.
[[nodiscard]] io::Result<std::uint64_t> ReadRequests(ObjectReader& reader, std::uint64_t state_hash,
                                                     const std::function<io::Result<void>(sm::WriteBatch)>& write);

}  // namespace metasrv::archive
