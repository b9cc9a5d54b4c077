#include "server/archive/render.h"

#include <nlohmann/json.hpp>

#include "server/metrics/open_metrics.h"

namespace metasrv::server {
namespace {

double InSeconds(Duration duration) { return static_cast<double>(duration.millis()) / 1000; }

}  // namespace

nlohmann::ordered_json ArchiveJson(const ArchiveReport& report) {
  using Value = nlohmann::ordered_json;
  const archive::ArchiveStatus& status = report.status;
  Value json = {{"url", report.url},
                {"key_id", report.key_id.empty() ? Value() : Value(report.key_id)},
                {"is_writer", status.is_writer},
                {"history", status.history ? Value(ShortName(*status.history)) : Value()},
                {"last_index", status.end ? Value(status.end->index.value()) : Value()},
                {"last_entry_age_seconds", report.entry_age ? Value(InSeconds(*report.entry_age)) : Value()},
                {"full_backup_age_seconds", report.full_age ? Value(InSeconds(*report.full_age)) : Value()},
                {"is_full_backup_running", status.is_full_running},
                {"is_full_backup_ordered", status.is_full_requested},
                {"restorable_index", status.restorable ? Value(status.restorable->index.value()) : Value()},
                {"restorable_age_seconds", report.restorable_age ? Value(InSeconds(*report.restorable_age)) : Value()},
                {"lag_seconds", InSeconds(status.lag)},
                {"error", status.error.empty() ? Value() : Value(status.error)},
                {"failures", status.failures},
                {"gaps", status.gaps},
                {"uploaded_bytes", status.uploaded_bytes},
                {"warnings", Value::array()}};
  for (const access::Warning& warning : report.warnings) {
    json["warnings"].push_back({{"text", warning.text}, {"remedy", warning.remedy}});
  }
  return json;
}

void AppendArchiveFamilies(const ArchiveReport& report, std::vector<prometheus::MetricFamily>& out) {
  const auto add = [&out](prometheus::MetricType type, const char* name, const char* help, double value) {
    out.push_back(SingleFamily(type, std::string("metasrv_archive_") + name, help, value));
  };
  const auto flag = [&add](const char* name, const char* help, bool value) {
    add(prometheus::MetricType::Gauge, name, help, value ? 1 : 0);
  };
  const auto seconds = [&add](const char* name, const char* help, std::optional<Duration> value) {
    if (value) add(prometheus::MetricType::Gauge, name, help, InSeconds(*value));
  };
  const auto counter = [&add](const char* name, const char* help, std::uint64_t value) {
    add(prometheus::MetricType::Counter, name, help, static_cast<double>(value));
  };
  const archive::ArchiveStatus& status = report.status;
  flag("is_writer", "1 while this node uploads to the archive", status.is_writer);
  flag("has_full_backup", "1 when the newest history has a full backup", report.full_age.has_value());
  seconds("last_entry_age_seconds", "Age of the newest archived entry", report.entry_age);
  seconds("restorable_age_seconds", "Age of the newest point that the writer has checked", report.restorable_age);
  seconds("full_backup_age_seconds", "Age of the newest full backup", report.full_age);
  seconds("lag_seconds", "Time that an applied write has waited to be restorable, 0 if none waits", status.lag);
  seconds("upload_interval_seconds", "The setting backup.upload_interval", report.options.upload_interval);
  seconds("full_interval_seconds", "The setting backup.full_interval", report.options.full_interval);
  counter("failures", "Failed operations on the archive", status.failures);
  counter("gaps", "Gaps from entries that were purged before they were archived, or were lost there", status.gaps);
  counter("early_deletions", "Full backups deleted early because the storage was full", status.early_deletions);
  counter("uploaded_bytes", "Bytes uploaded to the archive", status.uploaded_bytes);
}

}  // namespace metasrv::server
