#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "archive/cipher.h"
#include "backup/format/binary.h"

struct ZSTD_CCtx_s;

namespace metasrv::archive {

using backup::AppendRecord;

// Encodes the content of one object as a zstd frame with a checksum, and encrypts the frame if there is a key.
class ObjectEncoder {
 public:
  ObjectEncoder(const std::optional<Key>& key, std::string_view object_name);

  // Add and Finish return the next bytes of the object. Call Finish exactly once, as the last call.
  [[nodiscard]] std::string Add(std::string_view content) { return Encode(content, false); }
  [[nodiscard]] std::string Finish(std::string_view content) { return Encode(content, true); }

 private:
  std::string Encode(std::string_view content, bool is_last);
  void Compress(std::string_view content, bool is_last);

  std::unique_ptr<ZSTD_CCtx_s, std::size_t (*)(ZSTD_CCtx_s*)> zstd_;
  std::optional<ChunkCipher> cipher_;
  std::string compressed_;  // compressed bytes that are not returned yet
};

}  // namespace metasrv::archive
