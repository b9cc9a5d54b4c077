#pragma once

#include <array>
#include <memory>
#include <string_view>

struct evp_mac_ctx_st;

namespace metasrv::server::access {

// A SHA-256 digest. Secrets are compared as digests, so that the duration of a comparison depends on neither their
// bytes nor their length.
class Digest {
 public:
  Digest() = default;
  explicit Digest(std::string_view text);

  [[nodiscard]] std::string_view bytes() const { return {reinterpret_cast<const char*>(bytes_.data()), bytes_.size()}; }
  // Compares in constant time.
  friend bool operator==(const Digest& a, const Digest& b);

 private:
  friend class Signer;

  std::array<unsigned char, 32> bytes_{};
};

// HMAC-SHA-256 with one key. Not thread-safe.
class Signer {
 public:
  explicit Signer(const Digest& key);
  // Derives the key with PBKDF2, which takes about 0.1 s. The derivation must be slow, because the holder of a
  // signature can guess passwords offline.
  [[nodiscard]] static Signer FromPassword(std::string_view password, std::string_view salt);

  [[nodiscard]] Digest Sign(std::string_view text) const;

 private:
  std::unique_ptr<evp_mac_ctx_st, void (*)(evp_mac_ctx_st*)> context_;
};

// Compares in a time that depends only on the lengths, which therefore must not be secret.
[[nodiscard]] bool EqualInConstantTime(std::string_view a, std::string_view b);

}  // namespace metasrv::server::access
