#include "io/real/posix/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <limits>
#include <new>
#include <utility>

#include "common/result.h"
#include "io/real/posix/cipher_suites.h"

namespace metasrv::io {
namespace {

struct Free {
  void operator()(BIO* bio) const { BIO_free(bio); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(SSL* ssl) const { SSL_free(ssl); }
};
using Source = std::unique_ptr<BIO, Free>;
using Certificate = std::unique_ptr<X509, Free>;
using Key = std::unique_ptr<EVP_PKEY, Free>;
using Context = std::unique_ptr<SSL_CTX, Free>;
using Checked = std::expected<void, std::string>;

constexpr int kChunkBytes = 16384;  // the largest plaintext of one TLS record

Source SourceOf(const std::string& text) { return Source(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))); }

// Returns the text of OpenSSL's most recent error on this thread, and clears the error queue.
std::string TakeLastError() {
  std::array<char, 256> text{};
  const unsigned long error = ERR_peek_last_error();
  if (error == 0) return "TLS failed";
  ERR_error_string_n(error, text.data(), text.size());
  ERR_clear_error();
  return text.data();
}

std::unexpected<std::string> NoContext() {
  return std::unexpected("OpenSSL does not start; check its configuration (openssl.cnf, OPENSSL_CONF): " +
                         TakeLastError());
}

Certificate ReadCertificate(BIO* source) { return Certificate(PEM_read_bio_X509(source, nullptr, nullptr, nullptr)); }

Checked UseIdentity(SSL_CTX* context, const TlsPems& pems) {
  const Source chain = SourceOf(pems.cert);
  const Certificate own = ReadCertificate(chain.get());
  if (own == nullptr || SSL_CTX_use_certificate(context, own.get()) != 1) {
    return std::unexpected("the certificate can not be used: " + TakeLastError());
  }
  while (Certificate between = ReadCertificate(chain.get())) SSL_CTX_add0_chain_cert(context, between.release());
  ERR_clear_error();                                              // reaching the end of the PEM text leaves an error
  const auto refuse = [](char*, int, int, void*) { return -1; };  // OpenSSL would ask for a passphrase on the terminal
  const Key key(PEM_read_bio_PrivateKey(SourceOf(pems.key).get(), nullptr, refuse, nullptr));
  // SSL_CTX_use_PrivateKey alone accepts a key of another type than the certificate's.
  if (key == nullptr || SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1) {
    return std::unexpected("the private key can not be used: " + TakeLastError());
  }
  return {};
}

// Makes every CA in `authorities` a trust anchor, even an intermediate one. X509_V_FLAG_PARTIAL_CHAIN is set on the
// context, because on the store it would also cut this side's own chain at the first CA.
void AddTrustAnchors(SSL_CTX* context, const std::string& authorities) {
  const Source source = SourceOf(authorities);
  while (const Certificate authority = ReadCertificate(source.get())) {
    if (X509_check_ca(authority.get()) == 0 && X509_self_signed(authority.get(), 0) != 1) continue;
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get());
  }
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  ERR_clear_error();
}

// Adds to this side's chain the intermediate CAs that only `ca` contains, but not the root. A chain from the
// certificate file stays as it is unless the result reaches a root, because OpenSSL would cut it after a trusted
// intermediate CA.
void CompleteChain(SSL_CTX* context) {
  STACK_OF(X509)* given = nullptr;
  SSL_CTX_get0_chain_certs(context, &given);
  const int partial = sk_X509_num(given) > 0 ? 0 : SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR;
  SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_UNTRUSTED | SSL_BUILD_CHAIN_FLAG_NO_ROOT | partial);
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  ERR_clear_error();
}

bool IsAddress(const std::string& name) {
  ASN1_OCTET_STRING* const address = a2i_IPADDRESS(name.c_str());
  ASN1_OCTET_STRING_free(address);
  ERR_clear_error();
  return address != nullptr;
}

bool ExpectName(SSL* ssl, const std::string& name) {
  if (IsAddress(name)) return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str()) == 1;
  SSL_set_tlsext_host_name(ssl, name.c_str());
  return !name.empty() && SSL_set1_host(ssl, name.c_str()) == 1;
}

}  // namespace

struct TlsCredentials::Impl {
  Impl(const SSL_METHOD* method, const std::string& name)
      : context(SSL_CTX_new(method)), protocol(static_cast<char>(name.size()) + name) {
    if (context == nullptr) return;
    KeepOnlyAeadSuites(context.get());
    // Require TLS 1.2, unless the system's configuration already requires a newer version.
    if (SSL_CTX_get_min_proto_version(context.get()) >= TLS1_2_VERSION) return;
    SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  }

  Context context;
  std::string protocol;  // in ALPN wire format: a length byte and the name

  // The ALPN callback. A client that offers protocols must offer ours. A client without ALPN is accepted, because it
  // may know the protocol in advance.
  static int ChooseProtocol(SSL* /*ssl*/, const unsigned char** out, unsigned char* out_size, const unsigned char* in,
                            unsigned in_size, void* impl) {
    const std::string& own = static_cast<const Impl*>(impl)->protocol;
    auto* const chosen = const_cast<unsigned char**>(out);
    const int found = SSL_select_next_proto(chosen, out_size, reinterpret_cast<const unsigned char*>(own.data()),
                                            static_cast<unsigned>(own.size()), in, in_size);
    return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
  }
};

TlsCredentials::TlsCredentials(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
TlsCredentials::~TlsCredentials() = default;

std::expected<std::shared_ptr<const TlsCredentials>, std::string> TlsCredentials::ForServer(
    const TlsPems& pems, const std::string& protocol) {
  auto impl = std::make_unique<Impl>(TLS_server_method(), protocol);
  SSL_CTX* const context = impl->context.get();
  if (context == nullptr) return NoContext();
  RETURN_IF_ERROR(UseIdentity(context, pems));
  SSL_CTX_set_alpn_select_cb(context, Impl::ChooseProtocol, impl.get());
  if (!pems.ca.empty()) {
    AddTrustAnchors(context, pems.ca);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    // Disable session resumption, so that a reconnecting client presents its certificate again.
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  }
  CompleteChain(context);
  return std::shared_ptr<const TlsCredentials>(new TlsCredentials(std::move(impl)));
}

std::expected<std::shared_ptr<const TlsCredentials>, std::string> TlsCredentials::ForClient(
    const TlsPems& pems, const std::string& protocol) {
  auto impl = std::make_unique<Impl>(TLS_client_method(), protocol);
  SSL_CTX* const context = impl->context.get();
  if (context == nullptr) return NoContext();
  if (!pems.cert.empty()) {
    RETURN_IF_ERROR(UseIdentity(context, pems));
  }
  AddTrustAnchors(context, pems.ca);
  if (!pems.cert.empty()) CompleteChain(context);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_alpn_protos(context, reinterpret_cast<const unsigned char*>(impl->protocol.data()),
                          static_cast<unsigned>(impl->protocol.size()));
  return std::shared_ptr<const TlsCredentials>(new TlsCredentials(std::move(impl)));
}

// --- TlsLayer

// OpenSSL's memory BIOs never shrink, so this layer has its own BIO. It reads from the caller's bytes, and writes to a
// string that TakeOutput frees.
struct TlsLayer::Impl {
  Impl(std::shared_ptr<const TlsCredentials> with, SSL_CTX* context)
      : credentials(std::move(with)), ssl(SSL_new(context)) {
    BIO* const bio = BIO_new(Method());
    if (ssl == nullptr || bio == nullptr) throw std::bad_alloc();
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl.get(), bio, bio);  // `ssl` takes ownership of the BIO
    SSL_set_mode(ssl.get(), SSL_MODE_RELEASE_BUFFERS);
  }

  static int Read(BIO* bio, char* to, std::size_t capacity, std::size_t* count) {
    std::string_view& input = static_cast<Impl*>(BIO_get_data(bio))->input;
    *count = input.copy(to, capacity);
    input.remove_prefix(*count);
    BIO_clear_retry_flags(bio);
    if (*count == 0) BIO_set_retry_read(bio);
    return *count > 0 ? 1 : 0;
  }

  static int Write(BIO* bio, const char* bytes, std::size_t size, std::size_t* count) {
    static_cast<Impl*>(BIO_get_data(bio))->output.append(bytes, size);
    *count = size;
    return 1;
  }

  static const BIO_METHOD* Method() {
    static BIO_METHOD* const method = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "metasrv");
      if (made == nullptr) throw std::bad_alloc();
      BIO_meth_set_read_ex(made, Read);
      BIO_meth_set_write_ex(made, Write);
      BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
      return made;
    }();
    return method;
  }

  // Consumes `input`. OpenSSL keeps an incomplete record itself.
  [[nodiscard]] std::expected<void, TlsError> Decrypt(std::string& plain) const {
    if (SSL_is_init_finished(ssl.get()) == 0) {
      const int done = SSL_do_handshake(ssl.get());
      if (done != 1 && SSL_get_error(ssl.get(), done) != SSL_ERROR_WANT_READ) return std::unexpected(ErrorOf(done));
      if (done != 1) return {};
    }
    while (true) {
      const std::size_t before = plain.size();
      int got = 0;
      plain.resize_and_overwrite(before + kChunkBytes, [&](char* text, std::size_t) {
        got = SSL_read(ssl.get(), text + before, kChunkBytes);
        return before + static_cast<std::size_t>(std::max(got, 0));
      });
      if (got > 0) continue;
      const int error = SSL_get_error(ssl.get(), got);
      // A peer that has sent close_notify closes the socket, too.
      if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_ZERO_RETURN) return {};
      return std::unexpected(ErrorOf(got));
    }
  }

  [[nodiscard]] TlsError ErrorOf(int result) const {
    using enum ConnectionFault;
    const long verified = SSL_get_verify_result(ssl.get());
    const bool is_plain = ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_WRONG_VERSION_NUMBER;
    const std::string text = SSL_get_error(ssl.get(), result) == SSL_ERROR_SYSCALL ? "TLS failed" : TakeLastError();
    if (verified == X509_V_OK) return {is_plain ? kSpeaksPlain : kTlsFailed, text};
    const bool is_for_other = verified == X509_V_ERR_HOSTNAME_MISMATCH || verified == X509_V_ERR_IP_ADDRESS_MISMATCH;
    return {is_for_other ? kWrongName : kUntrusted, text + ": " + X509_verify_cert_error_string(verified)};
  }

  const std::shared_ptr<const TlsCredentials> credentials;
  std::string_view input;  // the unread part of the bytes passed to Receive
  std::string output;
  std::unique_ptr<SSL, Free> ssl;
};

TlsLayer::TlsLayer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
TlsLayer::~TlsLayer() = default;

std::unique_ptr<TlsLayer> TlsLayer::Accept(std::shared_ptr<const TlsCredentials> credentials) {
  SSL_CTX* const context = credentials->impl_->context.get();
  auto impl = std::make_unique<Impl>(std::move(credentials), context);
  SSL_set_accept_state(impl->ssl.get());
  return std::unique_ptr<TlsLayer>(new TlsLayer(std::move(impl)));
}

std::unique_ptr<TlsLayer> TlsLayer::Connect(std::shared_ptr<const TlsCredentials> credentials,
                                            const std::string& name) {
  SSL_CTX* const context = credentials->impl_->context.get();
  auto impl = std::make_unique<Impl>(std::move(credentials), context);
  SSL* const ssl = impl->ssl.get();
  // Without an expected name OpenSSL would accept every certificate of the authority.
  if (!ExpectName(ssl, name)) SSL_set_verify(ssl, SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 0; });
  SSL_set_connect_state(ssl);
  SSL_do_handshake(ssl);  // queues the ClientHello
  return std::unique_ptr<TlsLayer>(new TlsLayer(std::move(impl)));
}

std::expected<void, TlsError> TlsLayer::Receive(std::string_view bytes, std::string& plain) {
  ERR_clear_error();
  impl_->input = bytes;
  auto decrypted = impl_->Decrypt(plain);
  impl_->input = {};
  return decrypted;
}

void TlsLayer::Send(std::string_view plain) {
  constexpr std::size_t kRecordOverheadMax = 128;
  impl_->output.reserve(impl_->output.size() + plain.size() + (plain.size() / kChunkBytes + 1) * kRecordOverheadMax);
  while (!plain.empty()) {
    const auto size = static_cast<int>(std::min<std::size_t>(plain.size(), std::numeric_limits<int>::max()));
    const int sent = SSL_write(impl_->ssl.get(), plain.data(), size);
    if (sent <= 0) return ERR_clear_error();  // the session has ended; Receive reports that
    plain.remove_prefix(static_cast<std::size_t>(sent));
  }
}

void TlsLayer::End() {
  if (ready()) SSL_shutdown(impl_->ssl.get());
  ERR_clear_error();
}

void TlsLayer::TakeOutput(std::string& out) {
  out += impl_->output;
  std::string().swap(impl_->output);
}

bool TlsLayer::ready() const { return SSL_is_init_finished(impl_->ssl.get()) != 0; }

bool TlsLayer::buffers_handshake() const {
  const OSSL_HANDSHAKE_STATE state = SSL_get_state(impl_->ssl.get());
  return state == TLS_ST_SR_CLNT_HELLO || state == TLS_ST_SR_CERT;
}

bool TlsLayer::has_node_certificate() const {
  X509* const certificate = SSL_get0_peer_certificate(impl_->ssl.get());
  return ready() && certificate != nullptr && SSL_get_verify_result(impl_->ssl.get()) == X509_V_OK &&
         X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 1;
}

}  // namespace metasrv::io
