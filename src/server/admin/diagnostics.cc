#include "server/admin/diagnostics.h"

#include <absl/strings/str_split.h>

#include <utility>

#include "report/json.h"

namespace metasrv::server {
namespace {

void AddLines(const std::string& text, google::protobuf::RepeatedPtrField<std::string>& lines) {
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    if (line.front() != '#') lines.Add(std::string(line));
  }
}

}  // namespace

std::move_only_function<std::string()> MetricsJob(const AdminContext& server, MetricsFormat format) {
  NodeFigures figures{.status = server.node.status(),
                      .peers = server.peers.Stats(),
                      .tls_addresses = server.peers.dialers().tls_addresses(),
                      .loop = server.platform.MeasureLoop(),
                      .archive = server.health.Archive(),
                      .findings = server.health.PolledFindings(),
                      .certificates = server.platform.Certificates()};
  return [&server, format, figures = std::move(figures)]() mutable {
    figures.state = server.state.FileStats();
    figures.process = server.platform.MeasureProcess();
    return server.telemetry.Render(figures, format);
  };
}

void RenderReport(const AdminContext& server, node::ReportDetail detail,
                  std::move_only_function<void(std::string)> done) {
  if (detail != node::ReportDetail::kWithDiagnostics) return done(report::ToJson(server.health.Report(detail)));
  io::Offload(server.platform.lane(Lane::kAdmin), MetricsJob(server, MetricsFormat::kOpenMetrics),
              [&server, detail, done = std::move(done)](const std::string& metrics) mutable {
                pb::MemberReport report = server.health.Report(detail);
                pb::Diagnostics& diagnostics = *report.mutable_diagnostics();
                AddLines(server.options.config_dump, *diagnostics.mutable_config());
                AddLines(metrics, *diagnostics.mutable_metrics());
                for (std::string& line : server.platform.RecentLog()) diagnostics.add_log(std::move(line));
                done(report::ToJson(report));
              });
}

std::string WithoutSecretsInUrls(std::string_view text) {
  constexpr std::string_view kAfterScheme = "://";
  std::string result;
  while (text.contains(kAfterScheme)) {
    const std::size_t begin = text.find(kAfterScheme) + kAfterScheme.size();
    std::string_view url = text.substr(begin, text.find_first_of(" \"\\", begin) - begin);
    result.append(text.substr(0, begin));
    text.remove_prefix(begin + url.size());
    const bool has_query = url.contains('?');
    url = url.substr(0, url.find('?'));
    if (url.contains('@')) result.append("***@");
    result.append(url.substr(url.rfind('@') + 1)).append(has_query ? "?***" : "");
  }
  return result.append(text);
}

}  // namespace metasrv::server
