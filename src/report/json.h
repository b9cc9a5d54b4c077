#pragma once

#include <string>
#include <string_view>

#include "admin.pb.h"

// The JSON form of the messages in admin.proto. Protobuf's own mapping cannot give the released form, because it quotes
// 64-bit numbers and has no null.
namespace metasrv::report {

// Returns one line. A field that can be unset is then null, and maps are sorted.
[[nodiscard]] std::string ToJson(const google::protobuf::Message& message);

// Returns false unless `text` is a JSON object. A member that is unknown or has the wrong type is skipped, so that
// every release reads every other.
[[nodiscard]] bool ParseJson(std::string_view text, google::protobuf::Message& message);

// Returns an enumerator as the JSON has it, without quotes.
[[nodiscard]] const std::string& NameOf(const google::protobuf::EnumValueDescriptor& value);
template <class Enum>
[[nodiscard]] const std::string& NameOf(Enum value) requires google::protobuf::is_proto_enum<Enum>::value {
  return NameOf(*google::protobuf::GetEnumDescriptor<Enum>()->FindValueByNumber(value));
}

}  // namespace metasrv::report
