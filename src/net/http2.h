#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace metasrv::net {

// One header. `is_fixed`: both texts live as long as the connection.
struct Field {
  std::string_view name;
  std::string_view value;
  bool is_fixed = false;
};

// Why a stream or a connection ended, by its number on the wire (RFC 9113 §7).
enum class Http2Error : std::uint32_t {
  kNone = 0,
  kProtocol = 1,
  kInternal = 2,
  kRefusedStream = 7,  // nobody has looked at the request
  kCancel = 8,
  kEnhanceYourCalm = 11,
};

// One request with its answer, as HTTP/2 carries them. Called from inside Receive and Produce of Http2, whose other
// members it may call meanwhile.
class Http2Stream {
 public:
  virtual void OnField(std::string_view name, std::string_view value) = 0;
  // A block of fields is complete: the head, or what follows a body.
  virtual void OnFieldsEnd() = 0;
  virtual void OnBody(std::string_view bytes) = 0;
  // The other side sends nothing more.
  virtual void OnLast() = 0;
  // The last call.
  virtual void OnClosed(Http2Error error) = 0;

  // Bytes of the own body that wait to be sent, and whether more will follow.
  [[nodiscard]] virtual std::size_t body_waiting() const = 0;
  [[nodiscard]] virtual bool body_ends() const = 0;
  // Appends the next `count` bytes of the body to `out`. Requires: so many wait.
  virtual void TakeBody(std::size_t count, std::string& out) = 0;
  // What follows the body; asked for once, when all of it was taken. Empty: nothing.
  virtual std::span<const Field> Trailers() = 0;

 protected:
  virtual ~Http2Stream() = default;

 private:
  friend class Http2;
  bool is_awaited_ = false;  // the last look found no body, and Resume is to tell of more
};

// Who answers requests. Null refuses one.
class Http2Server {
 public:
  virtual Http2Stream* OnOpened(std::int32_t stream) = 0;

 protected:
  ~Http2Server() = default;
};

struct Http2Options {
  std::uint32_t streams_max = 0;  // that the other side may have open at a time; 0: no limit
  std::uint32_t stream_window = 4U << 20U;
  std::uint32_t connection_window = 64U << 20U;
  std::uint32_t frame_max = 1U << 20U;
  bool announces_keepalive = false;  // in the first frame; see Http2::has_keepalive
};

// One side of an HTTP/2 connection without the connection: bytes in, bytes out. A thin layer over nghttp2.
class Http2 {
 public:
  // `server` outlives this; null: the side that asks.
  Http2(const Http2Options& options, Http2Server* server);
  // Forgets the streams that are open; OnClosed is not called. Requires: not called from inside.
  ~Http2();
  Http2(const Http2&) = delete;
  Http2& operator=(const Http2&) = delete;

  // Takes in what the other side has sent. False when it broke the protocol: what Produce still gives is the last word.
  bool Receive(std::string_view bytes);
  // Appends what is to be sent to `out`: about `bytes_max` bytes at most, the rest next time.
  void Produce(std::size_t bytes_max, std::string& out);
  [[nodiscard]] bool wants_to_send() const;
  // Frames that wait to be sent, but for bodies.
  [[nodiscard]] std::size_t frames_waiting() const;
  // The most that nghttp2 buffers for the frame that is arriving. It does not buffer bodies.
  [[nodiscard]] std::size_t incomplete_bytes() const;
  // Neither side has anything more to say.
  [[nodiscard]] bool over() const;
  // What came made no sense.
  [[nodiscard]] bool is_broken() const;
  [[nodiscard]] bool has_received_frame() const;

  // Answers a request; `body` follows the fields unless it is null.
  void Answer(std::int32_t stream, std::span<const Field> fields, Http2Stream* body);
  // Sends a request whose body is that of `stream`. 0: this connection takes no further one.
  std::int32_t Ask(std::span<const Field> fields, Http2Stream& stream);
  // There is more of the body, or it has come to its end.
  void Resume(std::int32_t id, Http2Stream& stream);
  void Reset(std::int32_t stream, Http2Error error);
  // So many bytes of the other side's body were worked off: it may send as many again.
  void Consume(std::int32_t stream, std::size_t bytes);

  void SendKeepalivePing();
  // The other side has announced keepalive pings, or has sent one. Other pings, such as gRPC's bandwidth probes, do not
  // count.
  [[nodiscard]] bool has_keepalive() const;
  [[nodiscard]] std::uint64_t received_bytes() const;

  // Asks the other side to open no more streams. Those that are on their way are still served, until `is_final`.
  void SayGoodbye(bool is_final);
  // Ends everything; `error` is the last thing that is said.
  void Terminate(Http2Error error);
  // The other side opens no more streams, or takes none.
  [[nodiscard]] bool got_goodbye() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::net
