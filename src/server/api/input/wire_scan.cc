#include "server/api/input/wire_scan.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "common/check.h"
#include "peer.pb.h"
#include "proto/wire_format.h"

namespace metasrv::server {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::io::CodedInputStream;

// Excess operations are counted up to this number, so that the error message can state how many there are. That takes
// about 40 ms.
constexpr std::uint64_t kCountedOperationsMax = 5'000'000;

struct FieldLayout;
// The fields of one message type. The scan caches them, because querying the descriptor for each field is too slow.
using Layout = std::vector<FieldLayout>;

struct FieldLayout {
  std::uint32_t tag = 0;
  std::uint64_t slot = 0;  // a distinct bit for each singular field or oneof, to detect duplicates; 0 if repeated
  std::optional<Element> element;
  const Layout* child = nullptr;  // the field's message type; null if the field is not a message
};

const Descriptor* ChildOf(const FieldDescriptor* field) {
  const bool is_call =
      field->containing_type() == pb::PeerFrame::descriptor() && field->number() == pb::PeerFrame::kDataFieldNumber;
  return is_call ? pb::ForwardRequest::descriptor() : field->message_type();
}

std::uint64_t SlotOf(const FieldDescriptor* field) {
  if (field->is_repeated()) return 0;
  const auto* choice = field->containing_oneof();
  const int index = (choice != nullptr ? choice->field(0) : field)->index();
  CHECK_LT(index, 64);
  return std::uint64_t{1} << static_cast<unsigned>(index);
}

proto::WireType UnpackedWireType(const FieldDescriptor* field) {
  switch (field->type()) {
    case FieldDescriptor::TYPE_STRING:
    case FieldDescriptor::TYPE_BYTES:
    case FieldDescriptor::TYPE_MESSAGE: return proto::WireType::kLengthDelimited;
    case FieldDescriptor::TYPE_FIXED32:
    case FieldDescriptor::TYPE_SFIXED32:
    case FieldDescriptor::TYPE_FLOAT: return proto::WireType::kFixed32;
    case FieldDescriptor::TYPE_FIXED64:
    case FieldDescriptor::TYPE_SFIXED64:
    case FieldDescriptor::TYPE_DOUBLE: return proto::WireType::kFixed64;
    case FieldDescriptor::TYPE_GROUP: return proto::WireType::kStartGroup;
    default: return proto::WireType::kVarint;
  }
}

const Layout& LayoutOf(const Descriptor* type) {
  static thread_local std::map<const Descriptor*, Layout> layouts;
  const auto [cached, is_new] = layouts.try_emplace(type);
  for (int i = 0; is_new && i < type->field_count(); ++i) {
    const FieldDescriptor* const field = type->field(i);
    FieldLayout layout{proto::TagOf(field->number(), UnpackedWireType(field)), SlotOf(field), std::nullopt, nullptr};
    if (const Descriptor* child = ChildOf(field)) {
      layout.element = json::ElementOf(child);
      layout.child = &LayoutOf(child);
    }
    // Other repeated fields count as ignored elements. Client requests have none, and those in peer requests are no
    // longer than the membership.
    if (field->is_repeated() && !layout.element) layout.element = Element::kIgnored;
    cached->second.push_back(layout);
  }
  return cached->second;
}

class Scanner {
 public:
  Scanner(std::string_view bytes, ElementCount& count)
      : in_(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size())), count_(count) {
    in_.PushLimit(static_cast<int>(bytes.size()));
  }

  // Scans up to the limit of the stream or, in a group, up to `end_tag`. `depth_left` is the number of levels that may
  // still nest.
  ScanEnd ScanFields(const Layout& layout, int depth_left, std::uint32_t end_tag = 0) {
    if (depth_left < 0) return ScanEnd::kTooDeep;
    std::uint64_t seen = 0;
    while (in_.BytesUntilLimit() > 0) {
      const std::uint32_t tag = in_.ReadTagNoLastTag();
      if (tag == 0) return ScanEnd::kMalformed;
      if (tag == end_tag) return ScanEnd::kComplete;
      const auto field = std::ranges::find(layout, tag, &FieldLayout::tag);
      const ScanEnd end =
          field == layout.end() ? ScanUnknownField(tag, depth_left) : ScanKnownField(*field, seen, depth_left);
      if (end != ScanEnd::kComplete) return end;
    }
    return end_tag == 0 ? ScanEnd::kComplete : ScanEnd::kMalformed;
  }

 private:
  ScanEnd ScanKnownField(const FieldLayout& field, std::uint64_t& seen, int depth_left) {
    if ((seen & field.slot) != 0 && !count_.Add(Element::kIgnored)) return ScanEnd::kStopped;
    seen |= field.slot;
    if (field.element && !count_.Add(*field.element)) {
      const bool keeps_counting = field.element == Element::kOperation && count_.total() < kCountedOperationsMax;
      return keeps_counting ? Skip(field.tag) : ScanEnd::kStopped;
    }
    if (field.child == nullptr) return Skip(field.tag);
    int size = 0;
    if (!in_.ReadVarintSizeAsInt(&size) || size > in_.BytesUntilLimit()) return ScanEnd::kMalformed;
    const auto outer = in_.PushLimit(size);
    const ScanEnd end = ScanFields(*field.child, depth_left - 1);
    in_.PopLimit(outer);
    return end;
  }

  ScanEnd ScanUnknownField(std::uint32_t tag, int depth_left) {
    if (!count_.Add(Element::kIgnored)) return ScanEnd::kStopped;
    if (proto::WireTypeOf(tag) != proto::WireType::kStartGroup) return Skip(tag);
    const int number = proto::FieldNumberOf(tag);
    return ScanFields({}, depth_left - 1, proto::TagOf(number, proto::WireType::kEndGroup));
  }

  ScanEnd Skip(std::uint32_t tag) {
    int size = 0;
    const bool has_size = proto::WireTypeOf(tag) == proto::WireType::kLengthDelimited;
    const bool ok = has_size ? in_.ReadVarintSizeAsInt(&size) && in_.Skip(size) : proto::SkipField(in_, tag);
    return ok ? ScanEnd::kComplete : ScanEnd::kMalformed;
  }

  CodedInputStream in_;
  ElementCount& count_;
};

}  // namespace

ScanEnd ScanWire(std::string_view bytes, const Descriptor* type, int depth_max, ElementCount& count) {
  return Scanner(bytes, count).ScanFields(LayoutOf(type), depth_max);
}

}  // namespace metasrv::server
