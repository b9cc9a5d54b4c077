#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/time.h"

namespace metasrv::io {

// A blocking TCP connection.
class BlockingSocket {
 public:
  // Connects to the first IP address of `target` that accepts. `timeout` limits all attempts together, and each later
  // send and receive.
  [[nodiscard]] static std::optional<BlockingSocket> Dial(const Endpoint& target, Duration timeout);
  explicit BlockingSocket(int descriptor) : descriptor_(descriptor) {}
  BlockingSocket(BlockingSocket&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~BlockingSocket();

  // An error is ignored, because the next Receive reports it.
  void Send(std::string_view bytes) const;
  // Returns the number of bytes, which is 0 after an error, a timeout or the end of the stream.
  [[nodiscard]] std::size_t Receive(std::span<char> bytes) const;

  [[nodiscard]] int descriptor() const { return descriptor_; }

 private:
  int descriptor_;
};

// What came of dialling all IP addresses of a name.
struct DialAttempts {
  std::vector<Endpoint> passed_over;  // the addresses before `accepted`, or all
  std::optional<Endpoint> accepted;
  bool has_passed_silent_one = false;  // one of `passed_over` has neither accepted nor failed
};

// Dials the addresses of `target` until one accepts, and closes the connection. Errors: the text of a failed lookup.
[[nodiscard]] std::expected<DialAttempts, std::string> TryAddresses(const Endpoint& target, Duration timeout);
// Returns whether `target` has more than one IP address. Blocks during the lookup.
[[nodiscard]] bool HasSeveralAddresses(const Endpoint& target);

}  // namespace metasrv::io
