#pragma once

#include <expected>
#include <string>

#include "common/ids.h"
#include "server/top/summary.h"

// How a member asks another one for its summary, through PeerService.Call.
namespace metasrv::server::top {

// A serialized ForwardRequest: a ReportRequest with `top` set. A released node ignores the field, and answers with
// its ordinary report. The summary must never be part of that one: a released node shows the reports of all members to
// callers without a login.
[[nodiscard]] std::string SummaryRequest();

// A serialized ForwardReply.
[[nodiscard]] std::string SummaryReply(ClusterId cluster, NodeId node, const Summary& summary);
// Errors: the reply has no summary, or is not that of `node` in `cluster`.
[[nodiscard]] std::expected<Summary, std::string> ParseSummaryReply(ClusterId cluster, NodeId node,
                                                                    const std::string& bytes);

}  // namespace metasrv::server::top
