#include "stores/open/outline.h"

#include <nlohmann/json.hpp>
#include <vector>

#include "common/check.h"
#include "common/crc32c.h"
#include "common/result.h"
#include "io/files.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "stores/open/waiting_loop.h"

namespace metasrv::stores {
namespace {

constexpr std::string_view kOutlineName = "OUTLINE";
constexpr std::size_t kOutlineBytesMax = std::size_t{16} << 20U;

std::string WithChecksum(const std::string& bytes) { return std::to_string(Crc32c(bytes)) + "\n" + bytes; }

DataPaths OnFetchedState(DataPaths paths) {
  CHECK_NE(paths.state, paths.fetched);
  paths.state = paths.fetched;
  return paths;
}

}  // namespace

Outline OutlineOf(const sm::Reader& state) {
  Outline outline;
  for (const std::string_view key : {sm::kLastAppliedRow, sm::kLastMembershipRow, sm::kEpochsRow}) {
    if (const auto value = state.Get(key)) outline.emplace(key, *value);
  }
  const std::string nodes(1, sm::kNodeTable);
  for (auto row = state.Scan(nodes, sm::PrefixEnd(nodes)); row->Valid(); row->Next())
    outline.emplace(row->key(), row->value());
  return outline;
}

io::Result<void> WriteOutline(io::FileSystem& files, const std::string& meta, const Outline& outline) {
  std::string bytes;
  nlohmann::json::to_msgpack(outline, bytes);
  return io::ReplaceFile(files, io::JoinPath(meta, kOutlineName), WithChecksum(bytes));
}

io::Result<std::optional<Outline>> ReadOutline(io::FileSystem& files, const std::string& meta) {
  const auto text = io::ReadFile(files, io::JoinPath(meta, kOutlineName), kOutlineBytesMax);
  if (!text && text.error().kind == io::ErrorKind::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  const std::string bytes = text->substr(text->find('\n') + 1);
  if (*text != WithChecksum(bytes)) return std::nullopt;
  return nlohmann::json::from_msgpack(bytes).get<Outline>();
}

io::Result<Outline> WithSalvagedLastApplied(const Backend& backend, const DataPaths& paths, const io::LogStore& log,
                                            Outline outline) {
  const auto state = backend.salvage_state(paths.state, {}, [](const std::string& /*loss*/) {});
  if (!state && state.error().kind == io::ErrorKind::kIo) return std::unexpected(state.error());
  const std::optional<LogId> applied = state ? sm::ReadLastApplied(**state) : std::nullopt;
  const std::string row(sm::kLastAppliedRow);
  if (!applied || !outline.contains(row)) return outline;
  if (applied->index.value() <= sm::ParseRow<meta::LogId>(outline.at(row)).index()) return outline;
  bool is_in_log = false;
  RETURN_IF_ERROR(log.Visit([&](const Entry& entry) { is_in_log |= entry.id == *applied; }));
  Outline advanced = outline;
  advanced[row] = sm::ToProto(*applied).SerializeAsString();
  // The other rows must not have changed, because the node does not read the members and epochs of applied entries.
  return is_in_log && advanced == OutlineOf(**state) ? advanced : outline;
}

io::Result<DataPaths> CreateOutlinedState(const Backend& backend, DataPaths paths, Outline outline,
                                          const std::optional<LogId>& purged, const std::string& reason) {
  const std::string applied(sm::kLastAppliedRow);
  if (purged && sm::ParseRow<meta::LogId>(outline[applied]).index() <= purged->index.value()) {
    outline[applied] = sm::ToProto(*purged).SerializeAsString();
  }
  outline[std::string(sm::kQuarantinedRow)] = reason;
  std::vector<RowChange> rows;
  for (const auto& [key, value] : outline) rows.push_back({key, value});
  ASSIGN_OR_RETURN(const auto engine, backend.open_engine(paths.fetched, false));
  RETURN_IF_ERROR(engine->Write(kFirstGeneration, rows));
  RETURN_IF_ERROR(engine->Flush());
  return OnFetchedState(std::move(paths));
}

// A fetched state is complete if it is not quarantined, because installing a snapshot is atomic and removes the
// quarantine row.
io::Result<DataPaths> WithFetchedState(const Backend& backend, const DataPaths& paths) {
  ASSIGN_OR_RETURN(const bool exists, io::Exists(backend.files, paths.fetched));
  if (!exists) return paths;
  const DataPaths fetched = OnFetchedState(paths);
  WaitingLoop loop;
  const auto state = backend.OpenState(fetched, {.read_only = true}, loop);
  if (state) return sm::ReadLastApplied(**state) && !sm::ReadQuarantine(**state) ? fetched : paths;
  if (state.error().kind == io::ErrorKind::kCorrupt || state.error().kind == io::ErrorKind::kNotFound) return paths;
  return std::unexpected(state.error());
}

}  // namespace metasrv::stores
