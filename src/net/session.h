#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/time.h"

namespace metasrv::net {

// One side of one connection, whatever it speaks: bytes in, bytes out, time as an argument. Knows no socket.
class Session {
 public:
  virtual ~Session() = default;

  // Takes in what the other side has sent.
  virtual void Receive(std::string_view bytes, Instant now) = 0;
  // The other side sends nothing more, but may still want its answers. False: it is gone for all that this session
  // knows.
  [[nodiscard]] virtual bool ReceiveEnd() { return false; }
  // Appends what is to be sent to `out`: about `bytes_max` bytes at most, the rest next time.
  virtual void Produce(std::size_t bytes_max, std::string& out) = 0;
  [[nodiscard]] virtual bool wants_to_send() const = 0;
  // Nothing follows what was produced: the connection is to be closed once that has left.
  [[nodiscard]] virtual bool over() const = 0;
  // Nothing is under way, so that nobody would miss the connection.
  [[nodiscard]] virtual bool idle() const = 0;

  // When OnTime wants to be called; Never: not at all.
  [[nodiscard]] virtual Instant next_timeout() const = 0;
  virtual void OnTime(Instant now) = 0;

  // Asks the other side to begin nothing new. With `is_final` nothing new is taken either.
  virtual void SayGoodbye(bool is_final) = 0;
};

// Who has the connection that a session belongs to.
class SessionOwner {
 public:
  // There is something to produce. Called at any time, also from inside the session.
  virtual void WantSend() = 0;
  // Closes the connection soon, without sending what waits. Called at any time, also from inside another session. The
  // session is over from now on, which suffices for an owner whose sends never block.
  virtual void Abort() { WantSend(); }
  // As in io::Stream.
  [[nodiscard]] virtual bool has_tls() const { return false; }
  [[nodiscard]] virtual bool has_node_certificate() const { return false; }

 protected:
  ~SessionOwner() = default;
};

}  // namespace metasrv::net
