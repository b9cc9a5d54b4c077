#pragma once

#include <cstdint>
#include <string_view>

#include "server/api/input/element_count.h"

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace metasrv::server {

enum class ScanEnd : std::uint8_t {
  // The whole message was scanned. `count` may still have a refusal, because excess operations are counted to the end
  // for the error message.
  kComplete,
  kStopped,    // `count` has exceeded a limit
  kTooDeep,    // messages or groups nest deeper than `depth_max`
  kMalformed,  // the bytes are not valid protobuf
};

// Counts the elements of a serialized message of `type` in one pass, without allocating. The `data` of a pb::PeerFrame
// is scanned as a pb::ForwardRequest.
[[nodiscard]] ScanEnd ScanWire(std::string_view bytes, const google::protobuf::Descriptor* type, int depth_max,
                               ElementCount& count);

}  // namespace metasrv::server
