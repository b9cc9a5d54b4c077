#pragma once

#include <cstdint>
#include <functional>
#include <optional>

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace metasrv::json {

// The parts that a request may have any number of. Each costs a few bytes on the wire and an object when decoded.
enum class Element : std::uint8_t {
  kOperation,
  kBranch,
  kCondition,
  kExpression,     // AND or OR
  kPredicateNode,  // the wrapper of a condition or an expression in a pb::KvTxn
  kKey,            // of an MGetKV
  kIgnored,        // an unknown field, or a repetition of a singular one
};

// Called for each element before it is decoded. False stops the decoding.
using CountElement = std::function<bool(Element element)>;

// The element that a message of this type is, if any.
[[nodiscard]] std::optional<Element> ElementOf(const google::protobuf::Descriptor* type);

}  // namespace metasrv::json
