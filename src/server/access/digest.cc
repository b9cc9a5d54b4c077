#include "server/access/digest.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <string>

#include "common/check.h"
#include "server/access/knobs.h"

namespace metasrv::server::access {
namespace {

const unsigned char* BytesOf(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

EVP_MAC_CTX* NewHmac() {
  EVP_MAC* const hmac = EVP_MAC_fetch(nullptr, OSSL_MAC_NAME_HMAC, nullptr);
  CHECK(hmac != nullptr);
  EVP_MAC_CTX* const context = EVP_MAC_CTX_new(hmac);
  EVP_MAC_free(hmac);
  CHECK(context != nullptr);
  return context;
}

}  // namespace

Digest::Digest(std::string_view text) { CHECK(SHA256(BytesOf(text), text.size(), bytes_.data()) != nullptr); }

bool operator==(const Digest& a, const Digest& b) { return EqualInConstantTime(a.bytes(), b.bytes()); }

Signer::Signer(const Digest& key) : context_(NewHmac(), EVP_MAC_CTX_free) {
  std::string name = OSSL_DIGEST_NAME_SHA2_256;
  const std::array parameters{OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, name.data(), 0),
                              OSSL_PARAM_construct_end()};
  CHECK_EQ(EVP_MAC_init(context_.get(), key.bytes_.data(), key.bytes_.size(), parameters.data()), 1);
}

Signer Signer::FromPassword(std::string_view password, std::string_view salt) {
  Digest key;
  CHECK_EQ(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), BytesOf(salt),
                             static_cast<int>(salt.size()), static_cast<int>(knobs.password_rounds), EVP_sha256(),
                             static_cast<int>(key.bytes_.size()), key.bytes_.data()),
           1);
  return Signer(key);
}

Digest Signer::Sign(std::string_view text) const {
  Digest signature;
  std::size_t size = 0;
  CHECK_EQ(EVP_MAC_init(context_.get(), nullptr, 0, nullptr), 1);  // resets the context and keeps the key
  CHECK_EQ(EVP_MAC_update(context_.get(), BytesOf(text), text.size()), 1);
  CHECK_EQ(EVP_MAC_final(context_.get(), signature.bytes_.data(), &size, signature.bytes_.size()), 1);
  return signature;
}

bool EqualInConstantTime(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace metasrv::server::access
