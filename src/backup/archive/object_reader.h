#pragma once

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "backup/archive/bucket.h"

struct ZSTD_DCtx_s;

namespace metasrv::archive {

// Of one line or record, and of all records of a log object.
inline constexpr std::size_t kContentBytesMax = std::size_t{1} << 30U;
// An object is fetched in ranges of at most this size.
inline constexpr std::size_t kFetchBytes = 64 * (ChunkCipher::kChunkBytes + ChunkCipher::kTagBytes);

// Reads the content of one object as lines or as records, in memory that does not depend on the object's size. The
// checksum is at the end: what was read is valid only once the end has been reported.
//
// Errors: those of the store; kCorrupt; kIncompatible when the bucket lacks the history's key.
class ObjectReader {
 public:
  // `bucket` outlives the reader. `fetch_bytes` is rounded to whole chunks.
  ObjectReader(const Bucket& bucket, const HistoryId& history, std::string name, std::size_t fetch_bytes = kFetchBytes);

  // Without its "\n"; valid until the next call. None at the end.
  [[nodiscard]] io::Result<std::optional<std::string_view>> NextLine();
  // False at the end.
  [[nodiscard]] io::Result<bool> NextRecord(google::protobuf::MessageLite& record);
  // Passes over at least `bytes`. False at the end.
  [[nodiscard]] io::Result<bool> Skip(std::size_t bytes);

  [[nodiscard]] const std::string& name() const { return name_; }

 private:
  [[nodiscard]] std::string_view unread() const { return std::string_view(content_).substr(content_read_); }
  // Whether `bytes` are unread, after decompressing as much as that takes.
  [[nodiscard]] io::Result<bool> Need(std::size_t bytes);
  [[nodiscard]] io::Result<void> Decompress();
  [[nodiscard]] io::Result<void> Fetch();

  const Bucket& bucket_;
  const HistoryId history_;
  const std::string name_;
  const std::size_t fetch_bytes_;
  std::optional<ChunkCipher> cipher_;
  std::unique_ptr<ZSTD_DCtx_s, std::size_t (*)(ZSTD_DCtx_s*)> zstd_;
  std::uint64_t fetched_bytes_ = 0;
  bool is_fetched_ = false;
  std::string compressed_;
  std::size_t compressed_read_ = 0;
  bool has_frame_ended_ = false;
  std::string content_;
  std::size_t content_read_ = 0;
};

// Errors: kIncompatible, with the remedy. With a key, a history in plain text is refused too: anyone with write access
// to the bucket can make one.
[[nodiscard]] io::Result<void> CheckKey(const Bucket& bucket, const HistoryId& history);

}  // namespace metasrv::archive
