#pragma once

#include <string>
#include <type_traits>

#include "node/wire.h"

namespace metasrv::test {

// Returns the encoded bytes of a message to the peer `to`. A snapshot chunk is encoded in two parts, which are joined.
template <class Encoder, class Body>
std::string Encoded(Encoder&& encoder, NodeId to, const Body& body) {
  if constexpr (std::is_same_v<Body, pb::SnapshotChunk>) {
    const node::MessageEncoder::Parts parts = encoder.EncodeInParts(to, body);
    return parts.head + *parts.rest;
  } else {
    return encoder.Encode(to, body);
  }
}

}  // namespace metasrv::test
