#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace metasrv::archive {

// The secret that encrypts an archive.
class Key {
 public:
  using Bytes = std::array<unsigned char, 32>;

  // The content of a key file: 32 bytes as hexadecimal digits or in base64. Errors: the cause and the remedy.
  [[nodiscard]] static std::expected<Key, std::string> Parse(std::string_view file_content);

  // Tells keys apart, and reveals nothing of them.
  [[nodiscard]] std::uint32_t id() const;
  // HMAC-SHA256 of `label`.
  [[nodiscard]] Bytes Derive(std::string_view label) const;

 private:
  Bytes secret_{};
};

// AES-256-GCM over the chunks of one object, in order. The object's key is derived from its name, which is unique, so
// the chunk's number can serve as the nonce, and an object that was renamed fails authentication.
class ChunkCipher {
 public:
  // Of plain text in each chunk but the last. The last one is shorter, so that a truncated object is detected.
  static constexpr std::size_t kChunkBytes = std::size_t{64} << 10U;
  static constexpr std::size_t kTagBytes = 16;

  ChunkCipher(const Key& key, std::string_view object_name) : key_(key.Derive(object_name)) {}

  // Both append to `out`.
  void Encrypt(std::string_view chunk, std::string& out);
  // False when authentication fails.
  [[nodiscard]] bool Decrypt(std::string_view chunk, std::string& out);

 private:
  Key::Bytes key_;
  std::uint64_t chunk_number_ = 0;
};

}  // namespace metasrv::archive
