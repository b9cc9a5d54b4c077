#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "ctl/terminal/terminal.h"
#include "meta.pb.h"

namespace metasrv::ctl {

// The calls that `undo` makes to a running cluster. They block; errors are texts for the operator.
class LiveCluster {
 public:
  using OnItem = std::function<CommandResult(const meta::StreamItem& item)>;

  virtual ~LiveCluster() = default;

  [[nodiscard]] virtual std::expected<meta::ClusterStatus, std::string> Status() = 0;
  // Calls `on_item` once for each key, in the order of `keys`.
  [[nodiscard]] virtual CommandResult Read(std::vector<std::string> keys, const OnItem& on_item) = 0;
  [[nodiscard]] virtual std::expected<meta::TxnReply, std::string> Transact(const meta::TxnRequest& request,
                                                                            const std::string& query_id) = 0;
};

}  // namespace metasrv::ctl
