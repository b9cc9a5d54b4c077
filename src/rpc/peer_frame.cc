#include "rpc/peer_frame.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>
#include <utility>

#include "peer.pb.h"
#include "proto/wire_format.h"

namespace metasrv::rpc {
namespace {

using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

constexpr std::uint32_t kDataTag = proto::DelimitedTagOf(pb::PeerFrame::kDataFieldNumber);
constexpr std::uint32_t kMoreTag = proto::DelimitedTagOf(pb::PeerFrame::kMoreFieldNumber);

}  // namespace

std::string FrameHead(std::size_t size) {
  std::uint8_t bytes[2 * 10];
  std::uint8_t* end = CodedOutputStream::WriteVarint32ToArray(kDataTag, bytes);
  end = CodedOutputStream::WriteVarint64ToArray(size, end);
  return {bytes, end};
}

bool ReadFrame(std::string_view frame, const std::function<void(std::string_view message)>& take) {
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(frame.data()), static_cast<int>(frame.size()));
  bool has_first = false;
  // Protobuf omits an empty field, so a frame without `data` still has a first message, which is empty.
  const auto take_empty = [&] {
    if (has_first) return;
    has_first = true;
    take({});
  };
  while (const std::uint32_t tag = in.ReadTag()) {
    if (tag != kDataTag) take_empty();
    has_first = true;
    if (tag != kDataTag && tag != kMoreTag) {
      if (!proto::SkipField(in, tag)) return false;
      continue;
    }
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size)) return false;
    const auto begin = static_cast<std::size_t>(in.CurrentPosition());
    if (!in.Skip(size)) return false;
    take(frame.substr(begin, static_cast<std::size_t>(size)));
  }
  if (!in.ConsumedEntireMessage()) return false;
  take_empty();
  return true;
}

}  // namespace metasrv::rpc
