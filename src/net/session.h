#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv::net {

// The protocol state of one side of a connection, for gRPC or HTTP/1.1. A session takes bytes and the time, and returns
// bytes. It has no socket: its SessionOwner does the I/O.
class Session {
 public:
  virtual ~Session() = default;

  // Processes bytes from the peer.
  virtual void Receive(std::string_view bytes, Instant now) = 0;
  // Reports that the peer has half-closed the connection. Returns true if the session still has responses to send, and
  // false if it regards the peer as gone.
  [[nodiscard]] virtual bool ReceiveEnd() { return false; }
  // Appends about `bytes_max` bytes at most of pending output to `out`. The rest waits for the next call.
  virtual void Produce(std::size_t bytes_max, std::string& out) = 0;
  [[nodiscard]] virtual bool wants_to_send() const = 0;
  // Whether the session has produced its last byte. The owner closes the connection once that byte is sent.
  [[nodiscard]] virtual bool over() const = 0;
  // Whether no request is in progress, so that closing the connection would lose nothing.
  [[nodiscard]] virtual bool idle() const = 0;

  // Returns when OnTime should be called next, or Never.
  [[nodiscard]] virtual Instant next_timeout() const = 0;
  virtual void OnTime(Instant now) = 0;

  // Asks the peer to start no new requests (GOAWAY in HTTP/2). With `is_final`, new requests are also refused.
  virtual void AnnounceClose(bool is_final) = 0;
};

// The owner of a Session's connection, which moves bytes between the session and the socket.
class SessionOwner {
 public:
  // Reports that the session has output for Produce. May be called at any time, also from inside a call to the session.
  virtual void WantSend() = 0;
  // Closes the connection soon, and discards unsent output. May be called at any time, also from inside another
  // session. The session is over() from now on, so the default suffices for an owner whose sends never block.
  virtual void Abort() { WantSend(); }
  // Returns whether the connection was accepted beyond its port's limit, and the port is still full.
  [[nodiscard]] virtual bool IsBeyondLimit() const { return false; }
  // See the methods of the same names in io::Stream.
  [[nodiscard]] virtual std::string LocalAddress() const { return {}; }
  [[nodiscard]] virtual bool has_tls() const { return false; }
  [[nodiscard]] virtual bool has_node_certificate() const { return false; }

 protected:
  ~SessionOwner() = default;
};

}  // namespace metasrv::net
