#include "server/archive_service/render.h"

#include "server/metrics/open_metrics.h"

namespace metasrv::server {
namespace {

double InSeconds(Duration duration) { return static_cast<double>(duration.millis()) / 1000; }

}  // namespace

pb::ArchiveReport ToMessage(const ArchiveReport& report) {
  const archive::ArchiveStatus& status = report.status;
  pb::ArchiveReport message;
  message.set_url(report.url);
  if (!report.key_id.empty()) message.set_key_id(report.key_id);
  message.set_is_writer(status.is_writer);
  if (status.history) message.set_history(ShortName(*status.history));
  if (status.end) message.set_last_index(status.end->index.value());
  if (report.entry_age) message.set_last_entry_age_seconds(InSeconds(*report.entry_age));
  if (report.full_age) message.set_full_backup_age_seconds(InSeconds(*report.full_age));
  message.set_is_full_backup_running(status.is_full_running);
  message.set_is_full_backup_requested(status.is_full_requested);
  if (status.restorable) message.set_restorable_index(status.restorable->index.value());
  if (report.restorable_age) message.set_restorable_age_seconds(InSeconds(*report.restorable_age));
  if (status.restorable_since) message.set_restorable_since_ms(status.restorable_since->value());
  message.set_lag_seconds(InSeconds(status.lag));
  if (!status.error.empty()) message.set_error(status.error);
  message.set_failures(status.failures);
  message.set_gaps(status.gaps);
  message.set_uploaded_bytes(status.uploaded_bytes);
  for (const access::Warning& warning : report.warnings) {
    pb::Warning& added = *message.add_warnings();
    added.set_text(warning.text);
    added.set_remedy(warning.remedy);
  }
  return message;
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
