#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::ctl {

// The fields of a protobuf message, parsed from the wire format without a schema.
class WireFields {
 public:
  // Errors: why the bytes are not a valid message.
  [[nodiscard]] static std::expected<WireFields, std::string> Parse(std::string_view bytes);

  [[nodiscard]] bool Has(int field) const { return fields_.contains(field); }
  // These return the last value of a field, or 0 or "" if the field is absent.
  [[nodiscard]] std::uint64_t Number(int field) const;
  [[nodiscard]] std::string Text(int field) const;
  // These return all values of a repeated field. Numbers may be packed or not.
  [[nodiscard]] std::vector<std::uint64_t> Numbers(int field) const;
  [[nodiscard]] std::vector<std::string> Texts(int field) const;
  // Returns the numbers of the fields that are present, in ascending order.
  [[nodiscard]] auto Fields() const { return std::views::keys(fields_); }
  // Returns the values of a field that are encoded as numbers, and so are not packed.
  [[nodiscard]] std::vector<std::uint64_t> Scalars(int field) const;

 private:
  struct Values {
    std::vector<std::uint64_t> numbers;
    std::vector<std::string> texts;
  };
  std::map<int, Values> fields_;
};

}  // namespace metasrv::ctl
