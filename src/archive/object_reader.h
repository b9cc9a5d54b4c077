#pragma once

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "archive/bucket.h"

struct ZSTD_DCtx_s;

namespace metasrv::archive {

// The size limit for one line or record, and for all records of a log object together.
inline constexpr std::size_t kContentBytesMax = std::size_t{1} << 30U;
// An object is fetched in ranges of at most this size.
inline constexpr std::size_t kFetchBytes = 64 * (ChunkCipher::kChunkBytes + ChunkCipher::kTagBytes);

// Reads the content of one object as lines or as records, in memory that does not grow with the object's size. The
// checksum is at the end of the object, so the data is verified only once the reader has reported the end.
//
// Errors: those of the store; kCorrupt; kIncompatible when the bucket lacks the history's key.
class ObjectReader {
 public:
  // `bucket` must outlive the reader. `fetch_bytes` is rounded down to whole cipher chunks.
  ObjectReader(const Bucket& bucket, const HistoryId& history, std::string name, std::size_t fetch_bytes = kFetchBytes);

  // Returns the next line without its newline, or nullopt at the end. The view is valid until the next call.
  [[nodiscard]] io::Result<std::optional<std::string_view>> NextLine();
  // Parses the next record into `record`. Returns false at the end of the object.
  [[nodiscard]] io::Result<bool> NextRecord(google::protobuf::MessageLite& record);
  // Skips at least `bytes` of content. Returns false at the end of the object.
  [[nodiscard]] io::Result<bool> Skip(std::size_t bytes);

  [[nodiscard]] const std::string& name() const { return name_; }

 private:
  [[nodiscard]] std::string_view unread() const { return std::string_view(content_).substr(content_read_); }
  // Fetches and decompresses until `bytes` of unread content are buffered. Returns false if the object ends first.
  [[nodiscard]] io::Result<bool> EnsureBuffered(std::size_t bytes);
  [[nodiscard]] io::Result<void> Decompress();
  [[nodiscard]] io::Result<void> Fetch();

  const Bucket& bucket_;
  const HistoryId history_;
  const std::string name_;
  const std::size_t fetch_bytes_;
  std::optional<ChunkCipher> cipher_;
  std::unique_ptr<ZSTD_DCtx_s, std::size_t (*)(ZSTD_DCtx_s*)> zstd_;
  std::uint64_t fetched_bytes_ = 0;
  bool is_fetched_ = false;  // the last range of the object has been fetched
  std::string compressed_;
  std::size_t compressed_read_ = 0;
  bool has_frame_ended_ = false;
  std::string content_;
  std::size_t content_read_ = 0;
};

// Checks that `bucket` has the key of `history`. Errors: kIncompatible, with the remedy. If the bucket has a key, an
// unencrypted history is rejected too, because anyone with write access to the bucket could forge one.
[[nodiscard]] io::Result<void> CheckKey(const Bucket& bucket, const HistoryId& history);

}  // namespace metasrv::archive
