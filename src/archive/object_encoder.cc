#include "archive/object_encoder.h"

#include <zstd.h>

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace metasrv::archive {
namespace {

// This is the fastest regular zstd level, because the archiver competes with the service for CPU time.
constexpr int kCompressionLevel = 1;

}  // namespace

ObjectEncoder::ObjectEncoder(const std::optional<Key>& key, std::string_view object_name)
    : zstd_(ZSTD_createCCtx(), ZSTD_freeCCtx) {
  CHECK(zstd_ != nullptr);
  ZSTD_CCtx_setParameter(zstd_.get(), ZSTD_c_compressionLevel, kCompressionLevel);
  ZSTD_CCtx_setParameter(zstd_.get(), ZSTD_c_checksumFlag, 1);
  if (key) cipher_.emplace(*key, object_name);
}

std::string ObjectEncoder::Encode(std::string_view content, bool is_last) {
  Compress(content, is_last);
  if (!cipher_) return std::exchange(compressed_, {});
  std::string encrypted;
  std::string_view rest = compressed_;
  for (; rest.size() >= ChunkCipher::kChunkBytes; rest.remove_prefix(ChunkCipher::kChunkBytes)) {
    cipher_->Encrypt(rest.substr(0, ChunkCipher::kChunkBytes), encrypted);
  }
  if (is_last) cipher_->Encrypt(rest, encrypted);
  compressed_ = std::string(rest);
  return encrypted;
}

void ObjectEncoder::Compress(std::string_view content, bool is_last) {
  ZSTD_inBuffer in{content.data(), content.size(), 0};
  std::size_t unflushed = 0;
  do {
    const std::size_t begin = compressed_.size();
    compressed_.resize(begin + std::max(unflushed, ZSTD_compressBound(in.size - in.pos)));
    ZSTD_outBuffer out{compressed_.data(), compressed_.size(), begin};
    unflushed = ZSTD_compressStream2(zstd_.get(), &out, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
    CHECK(ZSTD_isError(unflushed) == 0);  // zstd fails here only when memory is exhausted
    compressed_.resize(out.pos);
  } while (in.pos < in.size || (is_last && unflushed > 0));
}

}  // namespace metasrv::archive
