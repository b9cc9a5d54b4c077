#include "io/posix/speech.h"

#include <utility>

#include "common/ids.h"
#include "common/result.h"

namespace metasrv::io {
namespace {

// With this byte every TLS connection begins, and none of HTTP does.
constexpr char kHandshakeRecord = 0x16;

}  // namespace

Speech::Speech(SocketSecurity::Credentials credentials, bool plain_text_too) : credentials_(std::move(credentials)) {
  if (credentials_ == nullptr) return;
  is_undecided_ = plain_text_too;
  if (!is_undecided_) tls_ = TlsLayer::Accept(credentials_);
}

Speech::Speech(const SocketSecurity& security, const std::string& host) {
  if (!security.credentials) return;
  const std::string& name = security.server_name.empty() ? host : security.server_name;
  tls_ = TlsLayer::Connect(security.credentials(), std::string(WithoutBrackets(name)));
}

std::expected<std::string_view, std::string> Speech::Receive(std::string_view bytes, std::string& plain) {
  if (std::exchange(is_undecided_, false) && bytes.front() == kHandshakeRecord) tls_ = TlsLayer::Accept(credentials_);
  if (tls_ == nullptr) return bytes;
  plain.clear();
  RETURN_IF_ERROR(tls_->Receive(bytes, plain));
  return plain;
}

void Speech::Send(std::string_view plain, std::string& out) {
  if (tls_ == nullptr) {
    out.append(plain);
  } else {
    tls_->Send(plain);
    tls_->TakeOutput(out);
  }
}

void Speech::TakeOutput(std::string& out) {
  const std::size_t before = out.size();
  if (tls_ != nullptr) tls_->TakeOutput(out);
  has_spoken_ |= out.size() > before;
}

void Speech::End() {
  if (tls_ != nullptr) tls_->End();
}

}  // namespace metasrv::io
