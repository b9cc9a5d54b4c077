#pragma once

#include <nlohmann/json.hpp>
#include <optional>

#include "consensus/types.h"
#include "log.pb.h"
#include "meta.pb.h"

namespace metasrv::sim {

// A JSON value that keeps the order of its members, so that its dump() can be compared with a text byte by byte.
using OrderedJson = nlohmann::ordered_json;

[[nodiscard]] inline OrderedJson NullUnless(bool is_set, OrderedJson value) {
  return is_set ? std::move(value) : nullptr;
}

// These functions encode values as the JSON that export-format.md §4 and grpc-api.md §5.2 describe. They share no code
// with src/backup, so that checkers can compare the two.

[[nodiscard]] OrderedJson ExpectedJson(const std::optional<LogId>& id);
[[nodiscard]] OrderedJson ExpectedJson(const Membership& membership);
[[nodiscard]] OrderedJson ExpectedJson(const meta::Node& node);
[[nodiscard]] OrderedJson ExpectedJson(const meta::SeqV& record);
[[nodiscard]] OrderedJson ExpectedJson(const pb::UpsertReply& reply);
[[nodiscard]] OrderedJson ExpectedJson(const pb::EncodedKvTxnReply& reply);

}  // namespace metasrv::sim
