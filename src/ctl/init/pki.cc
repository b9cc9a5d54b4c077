#include "ctl/init/pki.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <utility>
#include <vector>

#include "client/openssl.h"
#include "common/hex.h"

namespace metasrv::ctl::pki {
namespace {

using client::Certificate;
using client::Freer;
using client::Key;
using Extensions = std::vector<std::pair<int, std::string>>;

constexpr int kAuthorityDays = 3650;
constexpr int kNodeDays = 365;
constexpr int kBackdatedDays = 1;  // allows for a node whose clock is behind
constexpr std::size_t kCommonNameBytesMax = 64;

std::unexpected<std::string> Failure(const std::string& what) {
  const char* const reason = ERR_reason_error_string(ERR_get_error());
  return std::unexpected("cannot " + what + (reason != nullptr ? std::string(": ") + reason : ""));
}

Text PemOf(const auto& write) {
  const client::Source sink(BIO_new(BIO_s_mem()));
  if (!sink || write(sink.get()) != 1) return Failure("write PEM");
  std::string text(BIO_ctrl_pending(sink.get()), '\0');
  if (BIO_read(sink.get(), text.data(), static_cast<int>(text.size())) != std::ssize(text)) return Failure("write PEM");
  return text;
}

Key KeyIn(const std::string& pem) {
  std::string passphrase;  // without a passphrase argument, OpenSSL would prompt on the terminal
  return Key(PEM_read_bio_PrivateKey(client::SourceOf(pem).get(), nullptr, nullptr, passphrase.data()));
}

struct Subject {
  std::string name;
  EVP_PKEY* key;
  int days;
  Extensions extensions;
};

// `issuer` is null for a self-signed certificate.
Text Sign(const Subject& subject, X509* issuer, EVP_PKEY* issuer_key, WallMillis now) {
  const Certificate certificate(X509_new());
  X509* const made = certificate.get();
  const std::unique_ptr<BIGNUM, Freer<&BN_free>> serial(BN_new());
  if (made == nullptr || !serial) return Failure("make a certificate");
  if (issuer == nullptr) issuer = made;
  auto time = static_cast<std::time_t>(now.value() / 1000);
  const std::string name = subject.name.substr(0, kCommonNameBytesMax);
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, made, nullptr, nullptr, 0);
  const auto add = [&](const Extensions::value_type& extension) {
    const std::unique_ptr<X509_EXTENSION, Freer<&X509_EXTENSION_free>> one(
        X509V3_EXT_conf_nid(nullptr, &context, extension.first, extension.second.c_str()));
    return one && X509_add_ext(made, one.get(), -1) == 1;
  };
  const bool is_signed =
      X509_set_version(made, X509_VERSION_3) == 1 &&
      BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made)) != nullptr &&
      X509_time_adj_ex(X509_getm_notBefore(made), -kBackdatedDays, 0, &time) != nullptr &&
      X509_time_adj_ex(X509_getm_notAfter(made), subject.days, 0, &time) != nullptr &&
      X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_ASC,
                                 reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0) == 1 &&
      X509_set_issuer_name(made, X509_get_subject_name(issuer)) == 1 && X509_set_pubkey(made, subject.key) == 1 &&
      add({NID_subject_key_identifier, "hash"}) && std::ranges::all_of(subject.extensions, add) &&
      X509_sign(made, issuer_key, EVP_sha256()) > 0;
  if (!is_signed) return Failure("make the certificate of " + subject.name);
  if (ASN1_TIME_compare(X509_get0_notAfter(made), X509_get0_notAfter(issuer)) > 0)
    return std::unexpected(
        "ca.crt expires within a year: replace the CA, as \"Renew certificates\" in the manual describes");
  return PemOf([made](BIO* sink) { return PEM_write_bio_X509(sink, made); });
}

}  // namespace

Text NewSecret() {
  std::string bytes(32, '\0');
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size())) != 1)
    return Failure("get random bytes");
  return HexOf(bytes) + "\n";
}

Text NewKey() {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  if (!key) return Failure("make a key");
  return PemOf(
      [&key](BIO* sink) { return PEM_write_bio_PrivateKey(sink, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
}

Text NewAuthority(const std::string& name, const std::string& key, WallMillis now) {
  const Key own = KeyIn(key);
  if (!own) return Failure("read ca.key");
  const Extensions extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                 {NID_key_usage, "critical,keyCertSign,cRLSign"}};
  return Sign({name + " CA", own.get(), kAuthorityDays, extensions}, nullptr, own.get(), now);
}

Text IssueCertificate(const Authority& authority, const std::vector<std::string>& hosts, const std::string& key,
                      WallMillis now) {
  const Certificate issuer(PEM_read_bio_X509(client::SourceOf(authority.certificate).get(), nullptr, nullptr, nullptr));
  const Key issuer_key = KeyIn(authority.key);
  if (!issuer || !issuer_key) {
    return std::unexpected(
        std::string(issuer ? "ca.key holds no PEM key without a passphrase" : "ca.crt holds no PEM certificate") +
        ": put back the file that `init` wrote");
  }
  if (X509_check_private_key(issuer.get(), issuer_key.get()) != 1)
    return std::unexpected("ca.key is not the key of the first CA in ca.crt: put back the files that `init` wrote");
  const Key own = KeyIn(key);
  if (!own) return Failure("read the node.key of " + hosts.front());
  std::string names;
  for (const std::string& host : hosts) names += (IsIpAddress(host) ? "IP:" : "DNS:") + host + ",";
  names += std::string("DNS:") + kSharedName + ",DNS:localhost,IP:127.0.0.1";
  const Extensions extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                                 {NID_key_usage, "critical,digitalSignature"},
                                 {NID_ext_key_usage, "serverAuth,clientAuth"},
                                 {NID_authority_key_identifier, "keyid"},
                                 {NID_subject_alt_name, names}};
  return Sign({hosts.front(), own.get(), kNodeDays, extensions}, issuer.get(), issuer_key.get(), now);
}

bool IsIpAddress(const std::string& host) {
  return std::unique_ptr<ASN1_OCTET_STRING, Freer<&ASN1_OCTET_STRING_free>>(a2i_IPADDRESS(host.c_str())) != nullptr;
}

}  // namespace metasrv::ctl::pki
