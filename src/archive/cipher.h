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

  // Parses the content of a key file: 32 bytes as hexadecimal digits or in base64. Errors: a text with the cause and
  // the remedy.
  [[nodiscard]] static std::expected<Key, std::string> Parse(std::string_view file_content);

  // Returns a fingerprint that distinguishes keys without revealing the secret.
  [[nodiscard]] std::uint32_t id() const;
  // Returns the HMAC-SHA256 of `label` under the secret.
  [[nodiscard]] Bytes Derive(std::string_view label) const;

 private:
  Bytes secret_{};
};

// AES-256-GCM over the chunks of one object, in order. The object's key is derived from its name, which is unique, so
// the chunk's number can serve as the nonce, and an object that was renamed fails authentication.
class ChunkCipher {
 public:
  // The plaintext size of every chunk but the last. The last chunk is always shorter, so that truncation is detected.
  static constexpr std::size_t kChunkBytes = std::size_t{64} << 10U;
  static constexpr std::size_t kTagBytes = 16;

  ChunkCipher(const Key& key, std::string_view object_name) : key_(key.Derive(object_name)) {}

  // Encrypts the next chunk, and appends the ciphertext and its tag to `out`.
  void Encrypt(std::string_view chunk, std::string& out);
  // Decrypts the next chunk, and appends the plaintext to `out`. Returns false if authentication fails.
  [[nodiscard]] bool Decrypt(std::string_view chunk, std::string& out);

 private:
  Key::Bytes key_;
  std::uint64_t chunk_number_ = 0;
};

}  // namespace metasrv::archive
