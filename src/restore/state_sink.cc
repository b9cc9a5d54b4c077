#include "restore/state_sink.h"

#include <utility>

namespace metasrv::restore {

std::expected<void, std::string> StateSink::WriteState(std::vector<sm::Row> rows) {
  sm::WriteBatch batch;
  for (auto& [key, value] : rows) batch.Put(std::move(key), std::move(value));
  return Note(state_ == nullptr || state_->Write(std::move(batch)));
}

std::expected<void, std::string> StateSink::WriteSorted(const sm::RowBatch& batch) {
  return Note(state_ == nullptr || state_->WriteSorted(batch));
}

std::expected<void, std::string> StateSink::Note(bool is_written) {
  has_failed_ = !is_written;
  if (has_failed_) return std::unexpected("cannot write the temporary state");
  return {};
}

bool StateSink::HasRow(std::string_view key) const { return state_ != nullptr && state_->store().Get(key).has_value(); }

}  // namespace metasrv::restore
