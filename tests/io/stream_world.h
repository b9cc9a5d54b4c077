#pragma once

#include <functional>
#include <memory>

#include "io/stream.h"

// The environment of the contract tests of io::Stream: a listening port and a way to dial it.
namespace metasrv::test {

class StreamWorld {
 public:
  virtual ~StreamWorld() = default;
  // Opens the port. Requires: it has not been opened before.
  virtual void Listen(io::Listener::Take take) = 0;
  // Closes the port. Established connections stay open.
  virtual void StopListening() = 0;
  [[nodiscard]] virtual std::unique_ptr<io::Stream> Dial() = 0;
  // Runs both sides until `done()` holds.
  virtual void RunUntil(const std::function<bool()>& done) = 0;
};

using MakeStreamWorld = std::unique_ptr<StreamWorld> (*)();

// Both worlds use sockets on the loopback interface, the first in plaintext and the second with TLS.
[[nodiscard]] std::unique_ptr<StreamWorld> MakeSocketWorld();
[[nodiscard]] std::unique_ptr<StreamWorld> MakeTlsSocketWorld();
// Uses SimStreams without faults, which delivers the bytes in small chunks.
[[nodiscard]] std::unique_ptr<StreamWorld> MakeSimStreamWorld();

}  // namespace metasrv::test
