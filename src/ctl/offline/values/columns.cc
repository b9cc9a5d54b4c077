#include "ctl/offline/values/columns.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "common/join.h"
#include "common/result.h"
#include "ctl/offline/values/wire_fields.h"

namespace metasrv::ctl {
namespace {

// Databend encodes a data type as a protobuf message in which one of these fields, or one in kPlainTypes, is set.
enum TypeField : std::uint8_t { kNumber = 35, kNullable = 38, kArray = 39, kMap = 40, kTuple = 41, kDecimal = 43 };
constexpr auto kPlainTypes = std::to_array<std::pair<int, std::string_view>>({
    {31, "NULL"},
    {32, "Array(Nothing)"},
    {33, "Boolean"},
    {34, "String"},
    {36, "Timestamp"},
    {37, "Date"},
    {42, "Variant"},
    {44, "Map(Nothing)"},
    {45, "Bitmap"},
    {46, "Binary"},
    {47, "Geometry"},
    {48, "Geography"},
    {49, "Interval"},
});
// The names of the numeric types, in the order of their protobuf field numbers, which start at 1.
constexpr auto kNumberTypes = std::to_array<std::string_view>(
    {"UInt8", "UInt16", "UInt32", "UInt64", "Int8", "Int16", "Int32", "Int64", "Float32", "Float64"});
constexpr int kDecimalWidths = 3;
constexpr int kTypeDepthMax = 32;

WireFields FieldsOrNone(std::string_view bytes) { return WireFields::Parse(bytes).value_or(WireFields()); }

std::optional<std::string> NumericTypeText(const WireFields& type) {
  const WireFields number = FieldsOrNone(type.Text(kNumber));
  for (std::size_t i = 0; i < kNumberTypes.size(); ++i) {
    if (number.Has(static_cast<int>(i) + 1)) return std::string(kNumberTypes[i]);
  }
  const WireFields decimal = FieldsOrNone(type.Text(kDecimal));
  for (int width = 1; width <= kDecimalWidths; ++width) {
    if (!decimal.Has(width)) continue;
    const WireFields size = FieldsOrNone(decimal.Text(width));
    return "Decimal(" + std::to_string(size.Number(1)) + ", " + std::to_string(size.Number(2)) + ")";
  }
  return std::nullopt;
}

std::string TypeText(std::string_view bytes, int depth) {
  const WireFields type = depth < kTypeDepthMax ? FieldsOrNone(bytes) : WireFields();
  if (type.Has(kNullable)) return TypeText(type.Text(kNullable), depth + 1) + " NULL";
  if (type.Has(kArray)) return "Array(" + TypeText(type.Text(kArray), depth + 1) + ")";
  if (type.Has(kMap)) return "Map(" + TypeText(type.Text(kMap), depth + 1) + ")";
  if (type.Has(kTuple)) {
    const auto member_text = [depth](const std::string& member) { return TypeText(member, depth + 1); };
    return "Tuple(" + JoinTexts(FieldsOrNone(type.Text(kTuple)).Texts(2), ", ", member_text) + ")";
  }
  const auto* const plain =
      std::ranges::find_if(kPlainTypes, [&type](const auto& known) { return type.Has(known.first); });
  if (plain != kPlainTypes.end()) return std::string(plain->second);
  return NumericTypeText(type).value_or("<" + std::to_string(bytes.size()) + " bytes>");
}

}  // namespace

std::expected<std::vector<Column>, std::string> ColumnsOf(std::string_view schema) {
  ASSIGN_OR_RETURN(const WireFields message, WireFields::Parse(schema));
  std::vector<Column> columns;
  for (const std::string& bytes : message.Texts(1)) {
    ASSIGN_OR_RETURN(const WireFields column, WireFields::Parse(bytes));
    columns.push_back(
        {column.Text(1), TypeText(column.Text(3), 0) + (column.Has(2) ? " DEFAULT " + column.Text(2) : ""), bytes});
  }
  return columns;
}

std::string ColumnsText(const std::vector<Column>& columns) {
  const auto column_text = [](const Column& column) { return column.name + " " + column.definition; };
  return "(" + JoinTexts(columns, ", ", column_text) + ")";
}

}  // namespace metasrv::ctl
