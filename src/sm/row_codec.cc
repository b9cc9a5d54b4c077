#include "sm/row_codec.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>
#include <utility>

#include "proto/wire_format.h"
#include "sm/later_operations.h"
#include "sm/message_fields.h"
#include "sm/operation_traits.h"

namespace metasrv::sm {
namespace {

// A client message nests at most 100 levels; pb::Predicate doubles the levels of a predicate, and there are a few
// around it.
constexpr int kCommandLevelsMax = 1000;

// Whether `tag` is one that a pb::LaterCommand begins with, and no pb::Command.
bool IsLaterTag(std::uint32_t tag) {
  return tag == proto::DelimitedTagOf(pb::LaterCommand::kCommandFieldNumber) ||
         tag == proto::DelimitedTagOf(pb::LaterCommand::kWithCascadesFieldNumber);
}

}  // namespace

std::string Serialize(const google::protobuf::MessageLite& message) {
  std::string bytes;
  bytes.resize_and_overwrite(message.ByteSizeLong(), [&](char* to, std::size_t size) {
    message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(to));
    return size;
  });
  return bytes;
}

std::string Serialize(const pb::Command& command) {
  const google::protobuf::MessageLite& message = command;
  if (!AnyOperation(command, IsLaterOperation)) return Serialize(message);
  pb::LaterCommand later;
  *(AnyOperation(command, IsCascadeOperation) ? later.mutable_with_cascades() : later.mutable_command()) = command;
  // Operations that this node does not know: nobody may run them because of those that it does.
  later.DiscardUnknownFields();
  return later.SerializeAsString();
}

meta::LogId ToProto(const LogId& id) {
  meta::LogId message;
  message.set_term(id.term.value());
  message.set_node_id(id.leader.value());
  message.set_index(id.index.value());
  return message;
}

LogId FromProto(const meta::LogId& id) { return {Term(id.term()), NodeId(id.node_id()), LogIndex(id.index())}; }

bool IsLaterCommand(std::string_view bytes) {
  return IsLaterTag(static_cast<std::uint32_t>(TakeVarint(bytes).value_or(0)));
}

bool ParseCommand(std::string_view bytes, pb::Command& command) {
  if (IsLaterCommand(bytes)) {
    pb::LaterCommand later;
    if (!ParseCommand(bytes, static_cast<google::protobuf::MessageLite&>(later))) return false;
    const bool has_cascades = later.has_with_cascades();
    command = std::move(*(has_cascades ? later.mutable_with_cascades() : later.mutable_command()));
    if (!has_cascades) ClearOperations(command, IsCascadeOperation);
    return true;
  }
  if (!ParseCommand(bytes, static_cast<google::protobuf::MessageLite&>(command))) return false;
  ClearOperations(command, IsLaterOperation);
  return true;
}

bool ParseCommand(std::string_view bytes, google::protobuf::MessageLite& message) {
  google::protobuf::io::CodedInputStream stream(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                                static_cast<int>(bytes.size()));
  stream.SetRecursionLimit(kCommandLevelsMax);
  return message.ParseFromCodedStream(&stream) && stream.ConsumedEntireMessage();
}

bool MayChangeNodes(std::string_view command) {
  return !ReadFields(command, [](int field, std::string_view) {
    return field != pb::Command::kAddNodeFieldNumber && field != pb::Command::kRemoveNodeFieldNumber;
  });
}

std::optional<std::string> WithoutNodeChange(std::string_view command) {
  pb::Command parsed;
  if (!MayChangeNodes(command) || !ParseCommand(command, parsed)) return std::nullopt;
  if (!parsed.has_add_node() && !parsed.has_remove_node()) return std::nullopt;
  parsed.mutable_transaction();
  return Serialize(parsed);
}

std::optional<std::uint64_t> PeekTime(std::string_view command) {
  // Serialization writes fields in ascending order, so the time comes first when it is there.
  constexpr std::uint32_t kTimeTag = proto::TagOf(pb::Command::kTimeMsFieldNumber, proto::WireType::kVarint);
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(command.data()),
                                            static_cast<int>(command.size()));
  std::uint32_t tag = in.ReadTag();
  std::uint32_t size = 0;
  if (IsLaterTag(tag) && in.ReadVarint32(&size)) tag = in.ReadTag();
  std::uint64_t time = 0;
  return tag == kTimeTag && in.ReadVarint64(&time) ? std::optional(time) : std::nullopt;
}

}  // namespace metasrv::sm
