#pragma once

#include <google/protobuf/unknown_field_set.h>

#include <initializer_list>
#include <string>
#include <utility>

#include "common/check.h"

namespace metasrv::ctl {

// Returns a value as Databend stores it, with these text fields and a version.
inline std::string StoredMessage(std::initializer_list<std::pair<int, std::string>> texts) {
  google::protobuf::UnknownFieldSet fields;
  for (const auto& [number, text] : texts) fields.AddLengthDelimited(number, text);
  for (const int version_field : {100, 101}) fields.AddVarint(version_field, 24);
  std::string bytes;
  CHECK(fields.SerializeToString(&bytes));
  return bytes;
}

}  // namespace metasrv::ctl
