#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>

namespace metasrv::client {

// The deleter for the smart pointers below, which own OpenSSL objects.
template <auto Free>
struct Freer {
  void operator()(auto* object) const { Free(object); }
};
using Source = std::unique_ptr<BIO, Freer<&BIO_free>>;
using Certificate = std::unique_ptr<X509, Freer<&X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, Freer<&EVP_PKEY_free>>;

// Returns a BIO that reads from `text`. `text` must outlive the BIO.
[[nodiscard]] inline Source SourceOf(const std::string& text) {
  return Source(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

}  // namespace metasrv::client
