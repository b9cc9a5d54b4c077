// gRPC has no setting for the groups or the version, and offers only P-256. So the policy does not go through the
// libraries that use OpenSSL: OpenSSL reports each new context, and that gets callbacks which none of them replaces.
#include "io/real/posix/tls_policy.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "common/check.h"
#include "common/parse.h"

namespace metasrv::io {
namespace {

struct GroupNames {
  TlsGroup group;
  const char* name;          // in the configuration
  const char* library_name;  // in OpenSSL, which is an alias in the configuration
};

constexpr std::array kGroups{GroupNames{TlsGroup::kX25519MlKem768, "X25519MLKEM768", "X25519MLKEM768"},
                             GroupNames{TlsGroup::kX25519, "X25519", "X25519"},
                             GroupNames{TlsGroup::kSecp256r1, "secp256r1", "P-256"},
                             GroupNames{TlsGroup::kSecp384r1, "secp384r1", "P-384"},
                             GroupNames{TlsGroup::kSecp256r1MlKem768, "secp256r1MLKEM768", "SecP256r1MLKEM768"},
                             GroupNames{TlsGroup::kMlKem768, "MLKEM768", "MLKEM768"},
                             GroupNames{TlsGroup::kMlKem1024, "MLKEM1024", "MLKEM1024"}};

using OwnedContext = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;

// This number is reserved for private use. The extension is never sent.
constexpr unsigned kPrivateExtension = 0xff70;

const GroupNames& NamesOf(TlsGroup group) { return *std::ranges::find(kGroups, group, &GroupNames::group); }

// The object is never destroyed, because a library's thread may shake hands while the process exits.
TlsPolicy& PolicyOfProcess() {
  static auto* const kPolicy = new TlsPolicy;
  return *kPolicy;
}

// Gives the connection the groups of the policy. Returns false if OpenSSL has none of them.
bool UseGroups(SSL* ssl) {
  std::string list;
  ERR_set_mark();
  for (const TlsGroup group : PolicyOfProcess().groups) {
    const char* const name = NamesOf(group).library_name;
    if (SSL_set1_groups_list(ssl, name) == 1) list.append(list.empty() ? "" : ":").append(name);
  }
  const bool is_set = !list.empty() && SSL_set1_groups_list(ssl, list.c_str()) == 1;
  ERR_pop_to_mark();
  return is_set;
}

int OnClientHello(SSL* ssl, int* alert, void* /*argument*/) {
  *alert = SSL_AD_INTERNAL_ERROR;
  return UseGroups(ssl) ? SSL_CLIENT_HELLO_SUCCESS : SSL_CLIENT_HELLO_ERROR;
}

// OpenSSL asks for the private extensions of a client's hello before it writes the groups. 0 adds no extension.
int OnOwnHello(SSL* ssl, unsigned /*type*/, unsigned /*context*/, const unsigned char** /*out*/, std::size_t* /*size*/,
               X509* /*certificate*/, std::size_t /*chain_index*/, int* alert, void* /*argument*/) {
  *alert = SSL_AD_INTERNAL_ERROR;
  return UseGroups(ssl) ? 0 : -1;
}

// A suite of TLS 1.2 with another key exchange than ECDHE would use none of the groups.
bool UsesGroups(const SSL_CIPHER* suite) {
  const int exchange = SSL_CIPHER_get_kx_nid(suite);
  return exchange == NID_kx_ecdhe || exchange == NID_kx_any;
}

bool IsInPolicy(int operation, int number, const void* subject) {
  const TlsPolicy& policy = PolicyOfProcess();
  if (operation == SSL_SECOP_VERSION) return number >= (policy.allows_tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  if ((operation & SSL_SECOP_OTHER_TYPE) == SSL_SECOP_OTHER_CIPHER)
    return UsesGroups(static_cast<const SSL_CIPHER*>(subject));
  // SSL_SECOP_CURVE_CHECK is left out, because it also applies to the curve of a certificate.
  if (operation != SSL_SECOP_CURVE_SUPPORTED && operation != SSL_SECOP_CURVE_SHARED) return true;
  const auto* const code = static_cast<const unsigned char*>(subject);
  return std::ranges::contains(policy.groups, static_cast<TlsGroup>(code[0] * 256 + code[1]));
}

void OnNewContext(void* parent, void* /*data*/, CRYPTO_EX_DATA* /*all*/, int /*index*/, long /*number*/,
                  void* /*pointer*/) {
  auto* const context = static_cast<SSL_CTX*>(parent);
  static const auto kCheckSecurityLevel = SSL_CTX_get_security_callback(context);
  // OpenSSL asks this callback before it offers or accepts a version, a suite or a group, whatever else was set.
  SSL_CTX_set_security_callback(context, [](const SSL* ssl, const SSL_CTX* of, int operation, int bits, int number,
                                            void* subject, void* data) {
    return IsInPolicy(operation, number, subject) ? kCheckSecurityLevel(ssl, of, operation, bits, number, subject, data)
                                                  : 0;
  });
  SSL_CTX_set_client_hello_cb(context, OnClientHello, nullptr);
  CHECK_EQ(SSL_CTX_add_custom_ext(context, kPrivateExtension, SSL_EXT_CLIENT_HELLO, OnOwnHello, nullptr, nullptr,
                                  nullptr, nullptr),
           1);
}

}  // namespace

std::optional<TlsGroup> ParseTlsGroup(std::string_view name) {
  const std::string lower = Lowercase(name);
  for (const GroupNames& names : kGroups) {
    if (lower == Lowercase(names.name) || lower == Lowercase(names.library_name)) return names.group;
  }
  return std::nullopt;
}

const char* NameOf(TlsGroup group) { return NamesOf(group).name; }

bool NeedsTls13(TlsGroup group) { return std::string_view(NameOf(group)).contains("MLKEM"); }

bool IsAvailable(TlsGroup group) {
  const OwnedContext context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  const bool is_available =
      context != nullptr && SSL_CTX_set1_groups_list(context.get(), NamesOf(group).library_name) == 1;
  ERR_clear_error();
  return is_available;
}

void EnforceTlsPolicy(TlsPolicy policy) {
  PolicyOfProcess() = std::move(policy);
  static const int kIndex = SSL_CTX_get_ex_new_index(0, nullptr, OnNewContext, nullptr, nullptr);
  CHECK(kIndex >= 0);
}

bool CanOfferTls() {
  const OwnedContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl(context ? SSL_new(context.get()) : nullptr, SSL_free);
  if (ssl) SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  ERR_clear_error();
  const bool has_sent_hello = ssl && SSL_get_error(ssl.get(), SSL_connect(ssl.get())) == SSL_ERROR_WANT_READ;
  ERR_clear_error();
  return has_sent_hello;
}

}  // namespace metasrv::io
