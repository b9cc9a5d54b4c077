#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "ctl/offline/terminal/terminal.h"
#include "meta.pb.h"

namespace metasrv::ctl {

// The calls that `undo` makes to a running cluster. They block; errors are texts for the operator.
class LiveCluster {
 public:
  using OnItem = std::function<CommandResult(const meta::StreamItem& item)>;

  virtual ~LiveCluster() = default;

  [[nodiscard]] virtual std::expected<meta::ClusterStatus, std::string> Status() = 0;
  // Returns an index after which the log has no command, or nullopt if the node does not tell one.
  [[nodiscard]] virtual std::optional<LogIndex> FindLastCommand() { return std::nullopt; }
  // Calls `on_item` once for each key, in the order of `keys`.
  [[nodiscard]] virtual CommandResult Read(std::vector<std::string> keys, const OnItem& on_item) = 0;
  [[nodiscard]] virtual CommandResult List(const std::string& prefix, const OnItem& on_item) = 0;
  [[nodiscard]] virtual std::expected<meta::TxnReply, std::string> Transact(const meta::TxnRequest& request,
                                                                            const std::string& query_id) = 0;

  // Reads any number of keys, in batches. `record` is null if the key is absent.
  using OnRecord = std::function<void(const std::string& key, const meta::SeqV* record)>;
  [[nodiscard]] CommandResult ReadEach(std::span<const std::string_view> keys, const OnRecord& on_record);
};

}  // namespace metasrv::ctl
