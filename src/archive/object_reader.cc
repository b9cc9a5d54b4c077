#include "archive/object_reader.h"

#include <google/protobuf/io/coded_stream.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <new>
#include <utility>

#include "archive/knobs.h"
#include "common/check.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// The stored size of one encrypted chunk.
constexpr std::size_t kStoredChunkBytes = ChunkCipher::kChunkBytes + ChunkCipher::kTagBytes;
constexpr std::size_t kVarintBytesMax = 10;
constexpr std::size_t kDecompressBytesMin = 4096;

}  // namespace

io::Result<void> CheckKey(const Bucket& bucket, const HistoryId& history) {
  if (history.key_id ? bucket.KeyOf(history) != nullptr : !bucket.key || bucket.allows_unencrypted) return {};
  std::string text = "history " + ShortName(history);
  if (!history.key_id) {
    text += " is not encrypted, so the key cannot authenticate it; omit the key file or add --allow-unencrypted";
  } else {
    text += " is encrypted with the key " + KeyIdText(*history.key_id);
    if (bucket.key) text += ", and the given key is " + KeyIdText(bucket.key->id());
    for (const Key& key : bucket.more_keys) text += " or " + KeyIdText(key.id());
    text += "; pass the file that backup.key_file named when it was written";
  }
  return std::unexpected(io::Error{io::ErrorKind::kIncompatible, std::move(text)});
}

ObjectReader::ObjectReader(const Bucket& bucket, const HistoryId& history, std::string name, std::size_t fetch_bytes)
    : bucket_(bucket),
      history_(history),
      name_(std::move(name)),
      fetch_bytes_(std::clamp(fetch_bytes / kStoredChunkBytes * kStoredChunkBytes, kStoredChunkBytes, kFetchBytes)),
      zstd_(ZSTD_createDCtx(), ZSTD_freeDCtx) {
  CHECK(zstd_ != nullptr);
  if (const Key* key = bucket.KeyOf(history)) cipher_.emplace(*key, name_);
}

io::Result<std::optional<std::string_view>> ObjectReader::NextLine() {
  std::size_t size = unread().find('\n');
  while (size == std::string_view::npos) {
    const std::size_t searched = unread().size();
    ASSIGN_OR_RETURN(const auto has_more, EnsureBuffered(searched + 1));
    if (!has_more && searched == 0) return std::nullopt;
    if (!has_more) return Corrupt(name_, "it ends within a line");
    size = unread().find('\n', searched);
  }
  const std::string_view line = unread().substr(0, size);
  content_read_ += size + 1;
  return line;
}

io::Result<bool> ObjectReader::NextRecord(google::protobuf::MessageLite& record) {
  RETURN_IF_ERROR(EnsureBuffered(kVarintBytesMax));
  if (unread().empty()) return false;
  const std::string_view head = unread().substr(0, kVarintBytesMax);
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(head.data()),
                                            static_cast<int>(head.size()));
  std::uint64_t size = 0;
  if (!in.ReadVarint64(&size)) return Corrupt(name_, "the size of a record is malformed");
  content_read_ += static_cast<std::size_t>(in.CurrentPosition());
  ASSIGN_OR_RETURN(const auto is_whole, EnsureBuffered(size));
  if (!is_whole) return Corrupt(name_, "it ends within a record");
  if (!record.ParseFromArray(unread().data(), static_cast<int>(size))) return Corrupt(name_, "a record is malformed");
  content_read_ += size;
  return true;
}

io::Result<bool> ObjectReader::Skip(std::size_t bytes) {
  for (std::size_t skipped = 0; skipped < bytes; content_read_ = content_.size()) {
    ASSIGN_OR_RETURN(const bool has_more, EnsureBuffered(1));
    if (!has_more) return false;
    skipped += unread().size();
  }
  return true;
}

io::Result<bool> ObjectReader::EnsureBuffered(std::size_t bytes) {
  if (bytes > kContentBytesMax) return Corrupt(name_, "a line or record exceeds the limit of 1 GiB");
  while (unread().size() < bytes) {
    const bool is_drained = compressed_read_ == compressed_.size();
    if (has_frame_ended_ && !is_drained) return Corrupt(name_, "it has bytes after its end");
    if (has_frame_ended_ && is_fetched_) return false;
    if (is_drained && !is_fetched_) {
      RETURN_IF_ERROR(Fetch());
    } else {
      RETURN_IF_ERROR(Decompress());
    }
  }
  return true;
}

io::Result<void> ObjectReader::Decompress() {
  content_.erase(0, std::exchange(content_read_, 0));
  const std::size_t begin = content_.size();
  const std::size_t expected = std::max(8 * compressed_.size(), kDecompressBytesMin);
  content_.resize(begin + std::min(expected, knobs.decompress_bytes_max));
  ZSTD_inBuffer in{compressed_.data(), compressed_.size(), compressed_read_};
  ZSTD_outBuffer out{content_.data(), content_.size(), begin};
  const std::size_t rest = ZSTD_decompressStream(zstd_.get(), &out, &in);
  if (ZSTD_getErrorCode(rest) == ZSTD_error_memory_allocation) throw std::bad_alloc();
  if (ZSTD_isError(rest) != 0) return Corrupt(name_, std::string("zstd reports: ") + ZSTD_getErrorName(rest));
  content_.resize(out.pos);
  has_frame_ended_ = rest == 0;
  if (!has_frame_ended_ && in.pos == compressed_read_ && out.pos == begin) return Corrupt(name_, "it is truncated");
  compressed_read_ = in.pos;
  return {};
}

io::Result<void> ObjectReader::Fetch() {
  RETURN_IF_ERROR(CheckKey(bucket_, history_));
  ASSIGN_OR_RETURN(auto bytes, bucket_.store.Get(name_, fetched_bytes_, fetch_bytes_));
  fetched_bytes_ += bytes.size();
  is_fetched_ = bytes.size() < fetch_bytes_;
  compressed_read_ = 0;
  if (!cipher_) {
    compressed_ = std::move(bytes);
    return {};
  }
  compressed_.clear();
  const std::size_t chunks = bytes.size() / kStoredChunkBytes + (is_fetched_ ? 1 : 0);
  for (std::size_t i = 0; i < chunks; ++i) {
    if (!cipher_->Decrypt(std::string_view(bytes).substr(i * kStoredChunkBytes, kStoredChunkBytes), compressed_)) {
      return Corrupt(name_, "authentication failed: it was changed, truncated or renamed");
    }
  }
  return {};
}

}  // namespace metasrv::archive
