#include "stores/open/saved_data.h"

#include <utility>
#include <vector>

#include "common/result.h"
#include "consensus/identity.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::stores {

io::Result<void> SavedData::OpenState(const Backend& backend, const DataPaths& paths) {
  state_ = std::make_shared<sm::MemStore>();
  ASSIGN_OR_RETURN(const auto scan, DataListing::Of(backend.files, paths));
  if (!scan.HasState()) return {};
  ASSIGN_OR_RETURN(store_, backend.OpenState(paths, {.read_only = true}, loop_));
  state_ = store_->NewSnapshot();
  return {};
}

io::Result<std::optional<LogId>> SavedData::LastApplied(const Backend& backend, const DataPaths& paths) {
  SavedData data;
  RETURN_IF_ERROR(data.OpenState(backend, paths));
  return sm::ReadLastApplied(*data.state_);
}

io::Result<std::unique_ptr<SavedData>> SavedData::Open(const Backend& backend, const DataPaths& paths) {
  auto data = std::make_unique<SavedData>();
  RETURN_IF_ERROR(data->OpenState(backend, paths));
  if (data->store_) data->rows_estimate_ = data->store_->FileStats().rows;
  ASSIGN_OR_RETURN(data->log_,
                   backend.OpenLog(paths, LogUse::kRead, data->loop_, {sm::ReadLastApplied(*data->state_)}));
  return data;
}

// Reads every row, so that all losses are known.
io::Result<void> SavedData::SalvageState(const Backend& backend, const DataPaths& paths, const OnLoss& on_loss) {
  state_ = std::make_shared<sm::MemStore>();
  ASSIGN_OR_RETURN(const auto scan, DataListing::Of(backend.files, paths));
  if (!scan.HasState()) return {};
  ASSIGN_OR_RETURN(const auto log, backend.OpenLog(paths, LogUse::kRead, loop_, {{}, [](const std::string&) {}}));
  ASSIGN_OR_RETURN(const auto facts, log->Visit(nullptr));
  auto state = backend.salvage_state(paths.state, EndOf(facts.purged), on_loss);
  if (!state) on_loss("the whole state: " + state.error().detail);
  if (state) state_ = *std::move(state);
  for (auto row = state_->Scan("", ""); row->Valid(); row->Next()) ++rows_estimate_;
  return {};
}

// The directory must have started empty, because an imported state may differ from a replay of its log.
io::Result<bool> SavedData::HasWholeLog() const {
  std::optional<LogIndex> first;
  ASSIGN_OR_RETURN(const auto log,
                   log_->Visit([&first](const Entry& entry) { first = first.value_or(entry.id.index); }));
  const bool has_moved = log.record && log.record->former != Incarnation();
  return first == LogIndex(0) && StartedEmpty(log.incarnation.value_or(Incarnation())) && !has_moved;
}

io::Result<std::unique_ptr<SavedData>> SavedData::Salvage(const Backend& backend, const DataPaths& paths,
                                                          const OnLoss& on_loss) {
  auto data = std::make_unique<SavedData>();
  const auto of_state = std::make_shared<std::vector<std::string>>();
  RETURN_IF_ERROR(
      data->SalvageState(backend, paths, [of_state](const std::string& loss) { of_state->push_back(loss); }));
  bool has_lost_entries = false;
  const auto on_log_loss = [&](const std::string& loss) {
    has_lost_entries = true;
    on_loss("the log, in part: " + loss);
  };
  ASSIGN_OR_RETURN(data->log_, backend.OpenLog(paths, LogUse::kRead, data->loop_,
                                               {sm::ReadLastApplied(*data->state_), on_log_loss}));
  if (of_state->empty()) return data;
  ASSIGN_OR_RETURN(const bool has_whole_log, data->HasWholeLog());
  if (has_whole_log && !has_lost_entries) {
    data->state_ = std::make_shared<sm::MemStore>();
    return data;
  }
  for (const std::string& loss : *of_state) on_loss(loss);
  return data;
}

}  // namespace metasrv::stores
