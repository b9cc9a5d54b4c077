#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "net/server_call.h"
#include "server/access/digest.h"

namespace metasrv::server::access {

// Remembers the credential with which each long-lived call was admitted, so that the call ends when the credential
// does.
class OpenStreams {
 public:
  void Add(const std::shared_ptr<net::ServerCall>& call, const Digest& credential) {
    if (streams_.size() >= sweep_at_) {
      std::erase_if(streams_, [](const Stream& stream) { return stream.call.expired(); });
      sweep_at_ = 2 * streams_.size() + kSlack;
    }
    streams_.push_back({call, credential});
  }

  // Ends each call for whose credential `is_valid` returns false.
  void EndUnless(const auto& is_valid) {
    for (const Stream& stream : std::vector(streams_)) {
      const auto call = stream.call.lock();
      if (call && !is_valid(stream.credential))
        call->End({net::Code::kUnauthenticated, "the login or secret of this call has been changed"});
    }
  }

 private:
  // A call that has ended keeps its memory until the next sweep, so sweeps are frequent.
  static constexpr std::size_t kSlack = 16;

  struct Stream {
    std::weak_ptr<net::ServerCall> call;
    Digest credential;
  };

  std::vector<Stream> streams_;
  std::size_t sweep_at_ = kSlack;
};

}  // namespace metasrv::server::access
