#include "archive/cipher.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <memory>

#include "common/check.h"
#include "io/text_encoding.h"

namespace metasrv::archive {
namespace {

using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* Unsigned(const char* bytes) { return reinterpret_cast<const unsigned char*>(bytes); }

// Encrypts or decrypts `input`, and appends the result to `out`. OpenSSL fails here only when memory is exhausted.
CipherContext Transform(const Key::Bytes& key, std::uint64_t chunk_number, bool encrypt, std::string_view input,
                        std::string& out) {
  std::array<unsigned char, 12> nonce{};
  for (std::size_t i = 0; i < sizeof(chunk_number); ++i) {
    nonce.at(nonce.size() - 1 - i) = static_cast<unsigned char>(chunk_number >> (8 * i));
  }
  CipherContext context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  CHECK(context != nullptr);
  CHECK(EVP_CipherInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, key.data(), nonce.data(), encrypt ? 1 : 0) == 1);
  const std::size_t begin = out.size();
  out.resize(begin + input.size());
  int size = 0;
  CHECK(input.empty() || EVP_CipherUpdate(context.get(), reinterpret_cast<unsigned char*>(out.data() + begin), &size,
                                          Unsigned(input.data()), static_cast<int>(input.size())) == 1);
  return context;
}

bool FinalizeCipher(const CipherContext& context) {
  unsigned char unused = 0;
  int size = 0;
  return EVP_CipherFinal_ex(context.get(), &unused, &size) == 1;
}

bool DecodeHex(const std::string& text, Key::Bytes& bytes) {
  return text.size() == 2 * bytes.size() && text.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos &&
         OPENSSL_hexstr2buf_ex(bytes.data(), bytes.size(), nullptr, text.c_str(), '\0') == 1;
}

bool DecodeBase64(const std::string& text, Key::Bytes& bytes) {
  constexpr std::size_t kCharacters = 44;
  std::array<unsigned char, kCharacters / 4 * 3> padded{};
  if (text.size() != kCharacters || text.find('=') != kCharacters - 1) return false;
  if (EVP_DecodeBlock(padded.data(), Unsigned(text.data()), kCharacters) < 0) return false;
  std::copy_n(padded.begin(), bytes.size(), bytes.begin());
  return true;
}

}  // namespace

std::expected<Key, std::string> Key::Parse(std::string_view file_content) {
  const std::string decoded = io::DecodeText(file_content).value_or("");
  std::string text;
  bool is_comment = false;
  for (const char c : decoded) {
    is_comment = c == '#' || (is_comment && c != '\n');
    if (!is_comment && c != ' ' && c != '\t' && c != '\r' && c != '\n') text += c;
  }
  Key key;
  if (DecodeHex(text, key.secret_) || DecodeBase64(text, key.secret_)) return key;
  return std::unexpected(
      "a key is 32 random bytes, as 64 hexadecimal digits or in base64; make one with `openssl rand -hex 32`");
}

std::uint32_t Key::id() const {
  const Bytes digest = Derive("key id");
  std::uint32_t id = 0;
  for (std::size_t i = 0; i < sizeof(id); ++i) id = id << 8U | digest.at(i);
  return id;
}

Key::Bytes Key::Derive(std::string_view label) const {
  Bytes derived{};
  CHECK(HMAC(EVP_sha256(), secret_.data(), static_cast<int>(secret_.size()), Unsigned(label.data()), label.size(),
             derived.data(), nullptr) != nullptr);
  return derived;
}

void ChunkCipher::Encrypt(std::string_view chunk, std::string& out) {
  const CipherContext context = Transform(key_, chunk_number_++, true, chunk, out);
  CHECK(FinalizeCipher(context));
  std::array<char, kTagBytes> tag{};
  CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag.data()) == 1);
  out.append(tag.data(), tag.size());
}

bool ChunkCipher::Decrypt(std::string_view chunk, std::string& out) {
  if (chunk.size() < kTagBytes) return false;
  std::string tag(chunk.substr(chunk.size() - kTagBytes));
  chunk.remove_suffix(kTagBytes);
  const CipherContext context = Transform(key_, chunk_number_++, false, chunk, out);
  CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) == 1);
  return FinalizeCipher(context);
}

}  // namespace metasrv::archive
