#include "ctl/offline/backup_commands/threaded_sink.h"

#include <utility>
#include "common/result.h"

namespace metasrv::ctl {

std::expected<void, std::string> ThreadedSink::WriteLog(io::LogBatch batch) {
  return queue_.Add([this, batch = std::move(batch)]() mutable { return target_.WriteLog(std::move(batch)); });
}

std::expected<void, std::string> ThreadedSink::WriteState(std::vector<sm::Row> rows) {
  return queue_.Add([this, rows = std::move(rows)]() mutable { return target_.WriteState(std::move(rows)); });
}

std::expected<void, std::string> ThreadedSink::WriteSorted(const sm::RowBatch& batch) {
  return queue_.Add([this, batch] { return target_.WriteSorted(batch); });
}

std::expected<backup::StateTotals, std::string> ThreadedSink::ApplyLog(LogIndex begin, LogIndex end) {
  RETURN_IF_ERROR(Drain());
  return target_.ApplyLog(begin, end);
}

bool ThreadedSink::HasRow(std::string_view key) const {
  // After an error the answer does not matter: the next call tells it.
  return Drain().has_value() && target_.HasRow(key);
}

}  // namespace metasrv::ctl
