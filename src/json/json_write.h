#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace metasrv::json {

// Appends canonical JSON to a string (export-format.md §1.1): no white space, integers only, bytes as arrays of
// integers, members in the order of the calls. Places the commas itself.
class JsonWriter {
 public:
  // `out` must outlive the writer; what it holds already is left alone.
  explicit JsonWriter(std::string* out) : out_(out), start_(out->size()) {}

  void BeginObject() { Raw("{"); }
  void EndObject() { out_->push_back('}'); }
  void BeginArray() { Raw("["); }
  void EndArray() { out_->push_back(']'); }

  // The name of the next member. Requires: no character of `name` needs an escape.
  void Key(std::string_view name);

  // Canonical JSON from the begin of a value or of a member on, as far as it is the same each time: `["log",{"id":`.
  void Raw(std::string_view json) {
    Append(json.size(), [json](char* to) { return std::copy(json.begin(), json.end(), to); });
  }
  // The closing brackets of what Raw opened.
  void RawEnd(std::string_view brackets) { out_->append(brackets); }

  void Null();
  void Bool(bool value);
  void U64(std::uint64_t value);
  void I64(std::int64_t value);
  void String(std::string_view text);
  void Bytes(std::string_view bytes);

  void Member(std::string_view name, std::string_view text) { Key(name), String(text); }
  void Member(std::string_view name, std::same_as<std::uint64_t> auto value) { Key(name), U64(value); }

 private:
  // Appends what `write` puts at the place it gets, at most `most` bytes; it returns their end. Before them comes a
  // comma, unless this is the first thing in the text, an array or an object, or the value of a member.
  // The attribute inlines the string's check for room, which is otherwise a call for each token.
  [[gnu::flatten]] void Append(std::size_t most, const auto& write) {
    const std::size_t used = out_->size();
    out_->resize_and_overwrite(used + 1 + most, [&](char* text, std::size_t /*room*/) {
      char* to = text + used;
      // A value never ends in one of these: strings end in a quote.
      if (used != start_ && to[-1] != '{' && to[-1] != '[' && to[-1] != ':') *to++ = ',';
      return static_cast<std::size_t>(write(to) - text);
    });
  }

  std::string* out_;
  std::size_t start_;
};

// What `write` writes, as a text of its own.
std::string JsonText(const auto& write) {
  std::string out;
  JsonWriter w(&out);
  write(w);
  return out;
}

// `{"<name>":<body>}`: the shape of an enum variant with content and of most envelopes. `body` writes one value.
void WriteVariant(JsonWriter& w, std::string_view name, const auto& body) {
  w.BeginObject();
  w.Key(name);
  body();
  w.EndObject();
}

}  // namespace metasrv::json
