#include "client/tls_diagnosis.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <array>
#include <chrono>
#include <memory>
#include <string_view>

#include "client/address.h"
#include "client/openssl.h"
#include "client/tls.h"
#include "io/real/host/blocking_socket.h"

namespace metasrv::client {
namespace {

constexpr Duration kTimeout = Duration::Seconds(2);
constexpr std::string_view kAlpn = "\2h2";
constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

using TlsContext = std::unique_ptr<SSL_CTX, Freer<&SSL_CTX_free>>;

// A TLS client that works on memory buffers, because OpenSSL's own socket I/O would raise SIGPIPE when the server has
// closed the connection.
class Handshake {
 public:
  Handshake(SSL_CTX* context, const io::BlockingSocket& socket) : socket_(socket), tls_(SSL_new(context)) {
    SSL_set_bio(tls_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_alpn_protos(tls_.get(), reinterpret_cast<const unsigned char*>(kAlpn.data()), kAlpn.size());
    const auto on_request = [](SSL* /*tls*/, void* was_asked) {
      *static_cast<bool*>(was_asked) = true;
      return 1;
    };
    SSL_set_cert_cb(tls_.get(), on_request, &was_asked_for_certificate_);
  }

  bool Connect() {
    return Run([this] { return SSL_connect(tls_.get()); });
  }
  // Sends the HTTP/2 preface and waits for the server's first byte. With TLS 1.3, a server rejects the client's
  // certificate only after the client has completed the handshake.
  bool AwaitData() {
    char byte = 0;
    return SSL_write(tls_.get(), kHttp2Preface.data(), kHttp2Preface.size()) > 0 &&
           Run([&] { return SSL_read(tls_.get(), &byte, 1); });
  }

  [[nodiscard]] long verify_result() const { return SSL_get_verify_result(tls_.get()); }
  [[nodiscard]] bool has_server_certificate() const { return SSL_get0_peer_certificate(tls_.get()) != nullptr; }
  [[nodiscard]] bool was_asked_for_certificate() const { return was_asked_for_certificate_; }

 private:
  bool Run(const auto& step) {
    std::array<char, 16384> bytes{};
    for (;;) {
      const int result = step();
      for (int size = 0; (size = BIO_read(SSL_get_wbio(tls_.get()), bytes.data(), bytes.size())) > 0;)
        socket_.Send({bytes.data(), static_cast<std::size_t>(size)});
      if (result > 0 || SSL_get_error(tls_.get(), result) != SSL_ERROR_WANT_READ) return result > 0;
      if (std::chrono::steady_clock::now() >= deadline_) return false;
      const std::size_t size = socket_.Receive(bytes);
      if (size == 0) return false;
      BIO_write(SSL_get_rbio(tls_.get()), bytes.data(), static_cast<int>(size));
    }
  }

  const io::BlockingSocket& socket_;
  // The socket's timeout applies to each read, so it would not end a handshake that trickles.
  const std::chrono::steady_clock::time_point deadline_ =
      std::chrono::steady_clock::now() + 2 * std::chrono::microseconds(kTimeout.micros());
  const std::unique_ptr<SSL, Freer<&SSL_free>> tls_;
  bool was_asked_for_certificate_ = false;
};

std::string RemedyForServerCertificate(long verify_result, const Access& access, const std::string& host) {
  switch (verify_result) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return "it does not have the name " + (access.tls_domain.empty() ? host : access.tls_domain) +
             "; give one that it has in `tls_domain` or --grpc-tls-domain-name";
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "renew the node's certificate or the CA, or correct this machine's clock";
    default: return "check that " + access.tls_ca + " has the CA of this cluster";
  }
}

// Explains why the server closed the connection. A server need not send an alert first, so the evidence is whether it
// has asked for a client certificate.
std::string ExplainRefusal(const Handshake& handshake, const Access& access) {
  if (ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_WRONG_VERSION_NUMBER)
    return "the port has no TLS, but the CA " + access.tls_ca + " asks for it; name no CA for this node";
  if (!handshake.was_asked_for_certificate()) return "";
  if (!access.tls_cert.empty())
    return "the port refuses the client certificate " + access.tls_cert + "; check its issuer and its dates";
  return "the port requires a client certificate; name one in `tls_cert` and `tls_key` of the context, or in "
         "METACTL_TLS_CERT and METACTL_TLS_KEY";
}

}  // namespace

std::string DiagnoseTls(const std::string& address, const Access& access) {
  const auto target = ParseAddress(address);
  const auto socket = target ? io::BlockingSocket::Dial(*target, kTimeout) : std::nullopt;
  const TlsContext context(SSL_CTX_new(TLS_client_method()));
  if (!socket || !context) return "";
  std::string problem;
  if (!access.tls_ca.empty() && !ConfigureTls(context.get(), access, target->host, &problem)) return problem;
  ERR_clear_error();
  Handshake handshake(context.get(), *socket);
  const bool is_connected = handshake.Connect();
  if (access.tls_ca.empty()) {
    if (!handshake.has_server_certificate()) return "";
    return "connections to this port need TLS; name a context with -c, or the cluster's CA with --grpc-tls-ca-cert or "
           "METACTL_TLS_CA";
  }
  if (!problem.empty())
    return problem + ": " + RemedyForServerCertificate(handshake.verify_result(), access, target->host);
  return is_connected && handshake.AwaitData() ? "" : ExplainRefusal(handshake, access);
}

}  // namespace metasrv::client
