#include "backup/upstream/msgpack_json.h"

#define MSGPACK_NO_BOOST
#include <array>
#include <charconv>
#include <cstdint>  // The headers of msgpack use its types without including it.
#include <msgpack/null_visitor.hpp>
#include <msgpack/unpack.hpp>

#include "backup/upstream/buffered_reader.h"
#include "json/json_write.h"

namespace metasrv::backup {
namespace {

using json::JsonWriter;

constexpr const char* kUnknown = "is no MessagePack value that databend-meta writes";

// Writes a comma after every value, and replaces the last comma of an array or object by the closing bracket. The
// msgpack library prescribes the method names.
class ToJsonVisitor : public msgpack::null_visitor {
 public:
  explicit ToJsonVisitor(std::string* json) : json_(json) {}
  [[nodiscard]] bool is_truncated() const { return is_truncated_; }

  bool visit_float32(float /*value*/) { return false; }
  bool visit_float64(double /*value*/) { return false; }
  bool visit_ext(const char* /*bytes*/, std::uint32_t /*size*/) { return false; }
  void insufficient_bytes(std::size_t /*parsed*/, std::size_t /*at*/) { is_truncated_ = true; }

  bool visit_nil() { return Add("null,"); }
  bool visit_boolean(bool value) { return Add(value ? "true," : "false,"); }
  bool visit_positive_integer(std::uint64_t value) {
    return is_map_key_ ? AddText(std::to_string(value)) : AddNumber(value);
  }
  bool visit_negative_integer(std::int64_t value) { return AddNumber(value); }
  bool visit_str(const char* text, std::uint32_t size) { return AddText({text, size}); }
  bool visit_bin(const char* bytes, std::uint32_t size) {
    JsonWriter(json_).Bytes({bytes, size});
    return Add(",");
  }
  bool start_array(std::uint32_t /*size*/) { return Add("["); }
  bool end_array() { return Close(']'); }
  bool start_map(std::uint32_t /*size*/) { return Add("{"); }
  bool start_map_key() {
    is_map_key_ = true;
    return true;
  }
  bool end_map_key() {
    is_map_key_ = false;
    json_->back() = ':';
    return true;
  }
  bool end_map() { return Close('}'); }

 private:
  bool Add(std::string_view text) {
    json_->append(text);
    return true;
  }
  bool AddText(std::string_view text) {
    JsonWriter(json_).String(text);
    return Add(",");
  }
  bool AddNumber(auto value) {
    std::array<char, 24> text{};
    char* const end = std::to_chars(text.data(), text.data() + text.size(), value).ptr;
    *end = ',';
    return Add({text.data(), static_cast<std::size_t>(end + 1 - text.data())});
  }
  bool Close(char bracket) {
    if (json_->back() == ',') json_->pop_back();
    json_->push_back(bracket);
    return Add(",");
  }

  std::string* json_;
  bool is_map_key_ = false;
  bool is_truncated_ = false;
};

// Describes what follows the first byte of a MessagePack value: payload bytes, a length field, or nested values.
struct MsgpackShape {
  std::uint8_t bytes = 0;             // the size of a fixed-size payload
  std::uint8_t length_bytes = 0;      // the size of the length field
  std::uint8_t values_per_count = 0;  // 0 if the length counts bytes, 1 if array elements, 2 if map pairs
  bool is_known = true;
};

// Indexed by the value's first byte, from 0xc0 to 0xdf.
constexpr std::array<MsgpackShape, 32> kShapes = [] {
  std::array<MsgpackShape, 32> shapes{};
  for (const int unknown : {0x01, 0x07, 0x08, 0x09, 0x0a, 0x0b, 0x14, 0x15, 0x16, 0x17, 0x18}) {
    shapes[static_cast<std::size_t>(unknown)].is_known = false;
  }
  for (std::size_t i = 0; i < 4; ++i) {
    const auto width = static_cast<std::uint8_t>(1U << i);
    shapes[0x0c + i].bytes = shapes[0x10 + i].bytes = width;                           // numbers
    if (i < 3) shapes[0x04 + i].length_bytes = shapes[0x19 + i].length_bytes = width;  // byte strings, strings
  }
  shapes[0x1c] = {0, 2, 1, true};
  shapes[0x1d] = {0, 4, 1, true};
  shapes[0x1e] = {0, 2, 2, true};
  shapes[0x1f] = {0, 4, 2, true};
  return shapes;
}();

}  // namespace

// The msgpack library takes ten times as long to skip a value, which was half of the time to read a log without a
// snapshot.
ValueLength LengthOfValue(std::string_view bytes) {
  std::size_t at = 0;
  for (std::uint64_t values = 1; values > 0; --values) {
    if (at >= bytes.size()) return std::nullopt;
    const auto first = static_cast<std::uint8_t>(bytes[at++]);
    if (first < 0x80 || first >= 0xe0) continue;
    if (first < 0x90) {
      values += 2 * (first & 0x0fU);
    } else if (first < 0xa0) {
      values += first & 0x0fU;
    } else if (first < 0xc0) {
      at += first & 0x1fU;
    } else {
      const MsgpackShape& shape = kShapes[first - 0xc0U];
      if (!shape.is_known) return std::unexpected(kUnknown);
      if (bytes.size() < at + shape.length_bytes) return std::nullopt;
      const std::uint64_t count = BigEndian(bytes.substr(at, shape.length_bytes));
      at += shape.bytes + shape.length_bytes + (shape.values_per_count == 0 ? count : 0);
      values += shape.values_per_count * count;
    }
  }
  return at <= bytes.size() ? std::optional(at) : std::nullopt;
}

ValueLength AppendAsJson(std::string_view bytes, std::string* json) {
  if (bytes.empty()) return std::nullopt;
  ToJsonVisitor visitor(json);
  std::size_t taken = 0;
  if (msgpack::parse(bytes.data(), bytes.size(), taken, visitor)) {
    json->pop_back();
    return taken;
  }
  if (visitor.is_truncated()) return std::nullopt;
  return std::unexpected(kUnknown);
}

}  // namespace metasrv::backup
