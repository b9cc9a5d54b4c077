#pragma once

#include <expected>
#include <string>

#include "common/ids.h"
#include "server/top_service/summary.h"

// The messages with which a member fetches another member's summary through PeerService.Call.
namespace metasrv::server::top {

// Returns a serialized ForwardRequest that holds a ReportRequest with `top` set. The summary is not part of the health
// report, because callers without a login see the reports of all members.
[[nodiscard]] std::string SummaryRequest();

// Returns a serialized ForwardReply that carries `summary`.
[[nodiscard]] std::string SummaryReply(ClusterId cluster, NodeId node, const Summary& summary);
// Errors: the reply has no summary, or does not come from `node` in `cluster`.
[[nodiscard]] std::expected<Summary, std::string> ParseSummaryReply(ClusterId cluster, NodeId node,
                                                                    const std::string& bytes);

}  // namespace metasrv::server::top
