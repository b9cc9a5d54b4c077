#pragma once

#include <cstdint>
#include <functional>
#include <optional>

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace metasrv::json {

// The kinds of repeatable parts in a request. They are counted because each takes only a few bytes on the wire, but a
// whole object once decoded.
enum class Element : std::uint8_t {
  kOperation,
  kBranch,
  kCondition,
  kExpression,     // an AND or OR expression
  kPredicateNode,  // the wrapper of a condition or an expression in a pb::KvTxn
  kKey,            // a key of an MGetKV request
  kIgnored,        // an unknown field, or a repetition of a singular field
};

// Called for each element before it is decoded. Returning false stops the decoding.
using CountElement = std::function<bool(Element element)>;

// Returns the kind of element that a message of this type counts as, or nullopt if the type is not counted.
[[nodiscard]] std::optional<Element> ElementOf(const google::protobuf::Descriptor* type);

}  // namespace metasrv::json
