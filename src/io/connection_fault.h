#pragma once

#include <cstdint>

namespace metasrv::io {

// A cause of a failed connection or call that this program has found itself, and for which the operator gets a hint.
enum class ConnectionFault : std::uint8_t {
  kOther,  // Only the text tells the cause, and it may come from the system, a library or the other side.
  kUnresolvedName,
  kClosedByPeer,
  kSpeaksTls,    // The port has answered plain text with a TLS alert.
  kSpeaksHttp1,  // The port has answered HTTP/2 with HTTP/1.1.
  kUnknownCall,
};

}  // namespace metasrv::io
