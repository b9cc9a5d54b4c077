#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/file/import/verify.h"
#include "meta.pb.h"

namespace metasrv::ctl {

// What `--output json` prints: one JSON value on one line, with its end. Times and ids are written as in backups; a
// value is the list of its bytes.

[[nodiscard]] std::string StatusJson(const meta::ClusterStatus& status, const std::vector<std::string>& findings);
[[nodiscard]] std::string UpsertJson(const meta::TxnPutResponse& reply);
// `text`: the record's value for people, if it was asked for.
[[nodiscard]] std::string RecordJson(const std::optional<meta::SeqV>& record, const std::optional<std::string>& text);
[[nodiscard]] std::string KeyJson(const std::string& key);
[[nodiscard]] std::string ListItemJson(const meta::StreamItem& item, const std::optional<std::string>& text);
[[nodiscard]] std::string DeleteJson(const std::optional<meta::SeqV>& previous);
[[nodiscard]] std::string WatchJson(const meta::WatchResponse& event, const std::optional<std::string>& text);
[[nodiscard]] std::string ListJson(const std::vector<std::string>& texts);
[[nodiscard]] std::string KeysCountJson(const meta::KeysCount& item);
// Each sample of an OpenMetrics text with its name, labels and value.
[[nodiscard]] std::string MetricsJson(const std::string& text);

}  // namespace metasrv::ctl
