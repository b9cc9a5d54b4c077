#pragma once

#include <cstdint>

namespace metasrv::io {

// Why a connection or call failed, for the causes that this program can diagnose and give the operator a hint about.
enum class ConnectionFault : std::uint8_t {
  kOther,  // Only the error text gives the cause; it may come from the OS, a library or the peer.
  kUnresolvedName,
  kPortClosed,
  kClosedByPeer,
  kSpeaksTls,    // The port answered plaintext with a TLS alert.
  kSpeaksPlain,  // The port answered a TLS handshake in plaintext.
  kSpeaksHttp1,  // The port answered HTTP/2 with HTTP/1.1.
  kUntrusted,    // No trusted authority vouches for the peer's certificate.
  kWrongName,    // The peer's certificate is for another name.
  kTlsFailed,    // TLS has failed for another reason.
  kUnknownCall,  // The server does not implement the gRPC method.
};

}  // namespace metasrv::io
