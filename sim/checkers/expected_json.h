#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "consensus/types.h"
#include "log.pb.h"
#include "meta.pb.h"

namespace metasrv::sim {

// These functions encode values as the JSON that export-format.md §4 and grpc-api.md §5.2 describe. They share no code
// with src/backup, so that checkers can compare the two.

[[nodiscard]] std::string ExpectedJson(std::string_view text);
[[nodiscard]] std::string ExpectedJson(const std::optional<LogId>& id);
[[nodiscard]] std::string ExpectedJson(const Membership& membership);
[[nodiscard]] std::string ExpectedJson(const meta::Node& node);
[[nodiscard]] std::string ExpectedJson(const meta::SeqV& record);
[[nodiscard]] std::string ExpectedJson(const pb::UpsertReply& reply);
[[nodiscard]] std::string ExpectedJson(const pb::EncodedKvTxnReply& reply);

}  // namespace metasrv::sim
