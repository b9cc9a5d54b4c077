#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "server/admin/routes.h"

namespace metasrv::server {

// Collects the figures that only the loop may read, and returns the job that renders this node's metrics. It blocks.
[[nodiscard]] std::move_only_function<std::string()> MetricsJob(const AdminContext& server, MetricsFormat format);

// Returns this node's report as JSON, to answer a member's Node::AskMembers. `done` runs on the loop.
void RenderReport(const AdminContext& server, node::ReportDetail detail,
                  std::move_only_function<void(std::string)> done);

// Replaces the login and the query of each URL in `text`, where users put secrets.
[[nodiscard]] std::string WithoutSecretsInUrls(std::string_view text);

}  // namespace metasrv::server
