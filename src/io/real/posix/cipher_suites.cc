#include "io/real/posix/cipher_suites.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <string>

namespace metasrv::io {

void KeepOnlyAeadSuites(SSL_CTX* context) {
  std::string names;
  const STACK_OF(SSL_CIPHER)* const suites = SSL_CTX_get_ciphers(context);
  for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i) {
    const SSL_CIPHER* const suite = sk_SSL_CIPHER_value(suites, i);
    const bool is_of_tls13 = SSL_CIPHER_get_kx_nid(suite) == NID_kx_any;
    if (!is_of_tls13 && SSL_CIPHER_is_aead(suite) == 1) names.append(SSL_CIPHER_get_name(suite)).append(":");
  }
  if (SSL_CTX_set_cipher_list(context, names.c_str()) == 1) return;
  // No TLS 1.2 suite is left, so require TLS 1.3.
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  ERR_clear_error();
}

}  // namespace metasrv::io
