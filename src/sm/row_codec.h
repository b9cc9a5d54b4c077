#pragma once

#include <google/protobuf/message_lite.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/check.h"
#include "common/ids.h"
#include "log.pb.h"
#include "meta.pb.h"

namespace metasrv::sm {

// As SerializeAsString, but without filling the memory with zeros first, which costs as much as the rest when values
// are large.
[[nodiscard]] std::string Serialize(const google::protobuf::MessageLite& message);

// The payload of a normal entry.
[[nodiscard]] std::string Serialize(const pb::Command& command);

// Decodes the value of a row. The store answers for the bytes being those that were written; anything else is a bug.
template <class Message>
[[nodiscard]] Message ParseRow(std::string_view value) {
  Message message;
  CHECK(message.ParseFromArray(value.data(), static_cast<int>(value.size())));
  return message;
}

[[nodiscard]] meta::LogId ToProto(const LogId& id);
[[nodiscard]] LogId FromProto(const meta::LogId& id);

// Decodes the payload of a normal entry; false when the bytes are something else.
[[nodiscard]] bool ParseCommand(std::string_view bytes, pb::Command& command);

// The leader's time in a serialized pb::Command, without parsing the rest.
[[nodiscard]] std::optional<std::uint64_t> PeekTime(std::string_view command);

// Whether the bytes of a Command add or remove a node, or are malformed. Skips the content of all fields.
[[nodiscard]] bool MayChangeNodes(std::string_view command);
// For a command that adds or removes a node: one that only advances the log time as that does. None for any other.
[[nodiscard]] std::optional<std::string> WithoutNodeChange(std::string_view command);
// Decodes a message around a Command: a predicate that a client may send nests deeper in it than protobuf's default
// limit allows.
[[nodiscard]] bool ParseCommand(std::string_view bytes, google::protobuf::MessageLite& message);

// Whether an entry's payload is a pb::LaterCommand.
[[nodiscard]] bool IsLaterCommand(std::string_view bytes);

}  // namespace metasrv::sm
