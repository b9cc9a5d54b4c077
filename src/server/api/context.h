#pragma once

#include <cstddef>
#include <cstdint>

#include "io/aside.h"
#include "io/clock.h"
#include "node/node.h"
#include "server/api/observer.h"
#include "server/api/session.h"
#include "sm/reply_room.h"

namespace metasrv::server {

// What the calls of every port use. Everything outlives the ports.
struct ApiContext {
  node::Node& node;
  const Sessions& sessions;
  CallObserver& observer;
  const io::Clock& clock;
  io::Aside& lists;    // makes answers that may have to wait for the disk
  io::Aside& exports;  // ... and may take what is left over
  // Encodes large replies. It is the node's apply thread, so that the node cannot make them faster than they are
  // encoded.
  io::Aside& replies;
  std::size_t batch_bytes = std::size_t{64} << 10U;    // of a long answer, made at once
  std::uint64_t reply_bytes_max = sm::kReplyBytesMax;  // as in the node's options
};

}  // namespace metasrv::server
