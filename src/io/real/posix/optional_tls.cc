#include "io/real/posix/optional_tls.h"

#include <utility>

#include "common/ids.h"
#include "common/result.h"

namespace metasrv::io {
namespace {

// Every TLS connection begins with this byte, and no HTTP connection does.
constexpr char kHandshakeRecord = 0x16;

}  // namespace

OptionalTls::OptionalTls(SocketSecurity::Credentials credentials, bool plain_text_too)
    : credentials_(std::move(credentials)) {
  if (credentials_ == nullptr) return;
  is_undecided_ = plain_text_too;
  if (!is_undecided_) tls_ = TlsLayer::Accept(credentials_);
}

OptionalTls::OptionalTls(const SocketSecurity& security, const std::string& host) {
  if (!security.credentials) return;
  const std::string& name = security.server_name.empty() ? host : security.server_name;
  tls_ = TlsLayer::Connect(security.credentials(), std::string(WithoutBrackets(name)));
}

std::expected<std::string_view, TlsError> OptionalTls::Receive(std::string_view bytes, std::string& plain) {
  if (is_undecided_ && bytes.front() == kHandshakeRecord) tls_ = TlsLayer::Accept(credentials_);
  is_undecided_ = false;
  if (tls_ == nullptr) return bytes;
  plain.clear();
  RETURN_IF_ERROR(tls_->Receive(bytes, plain));
  return plain;
}

void OptionalTls::Send(std::string_view plain, std::string& out) {
  if (tls_ == nullptr) {
    out.append(plain);
  } else {
    tls_->Send(plain);
    tls_->TakeOutput(out);
  }
}

void OptionalTls::TakeOutput(std::string& out) {
  const std::size_t before = out.size();
  if (tls_ != nullptr) tls_->TakeOutput(out);
  has_sent_handshake_ |= out.size() > before;
}

void OptionalTls::End() {
  if (tls_ != nullptr) tls_->End();
}

}  // namespace metasrv::io
