#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/import/verify.h"
#include "meta.pb.h"

namespace metasrv::ctl {

// These functions return what `--output json` prints: one JSON value on one line, including the line feed. Times and
// ids have the same form as in backups, and a stored value is an array of its bytes.

[[nodiscard]] std::string StatusJson(const meta::ClusterStatus& status, const std::vector<std::string>& findings);
[[nodiscard]] std::string UpsertJson(const meta::TxnPutResponse& reply);
// `text` is the human-readable form of the record's value, if the user asked for it.
[[nodiscard]] std::string RecordJson(const std::optional<meta::SeqV>& record, const std::optional<std::string>& text);
[[nodiscard]] std::string KeyJson(const std::string& key);
[[nodiscard]] std::string ListItemJson(const meta::StreamItem& item, const std::optional<std::string>& text);
[[nodiscard]] std::string DeleteJson(const std::optional<meta::SeqV>& previous);
[[nodiscard]] std::string WatchJson(const meta::WatchResponse& event, const std::optional<std::string>& text);
[[nodiscard]] std::string ListJson(const std::vector<std::string>& texts);
[[nodiscard]] std::string KeysCountJson(const meta::KeysCount& item);
// Converts an OpenMetrics text into an array with the name, labels and value of each sample.
[[nodiscard]] std::string MetricsJson(const std::string& text);

}  // namespace metasrv::ctl
