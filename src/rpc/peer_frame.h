#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace metasrv::rpc {

// Writes and reads a serialized pb::PeerFrame directly. Messages may be large, and a protobuf object would copy them.

// Returns the protobuf tag and length that precede a message of `size` bytes which is alone in its frame.
[[nodiscard]] std::string FrameHead(std::size_t size);

// Passes every message of `frame` to `take`, in order, as a view into `frame`. Returns false if the rest of the frame
// is malformed.
[[nodiscard]] bool ReadFrame(std::string_view frame, const std::function<void(std::string_view message)>& take);

}  // namespace metasrv::rpc
