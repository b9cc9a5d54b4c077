#include "sim/storage/offline.h"

#include <algorithm>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "sim/storage/stopped_loop.h"
#include "sim/upstream/upstream_writer.h"
#include "sm/mem_store.h"
#include "sm/read.h"
#include "stores/log/log_metadata.h"
#include "stores/open/new_content.h"
#include "stores/open/node_stores.h"
#include "stores/open/outline.h"

namespace metasrv::sim {
namespace {

io::Result<std::unique_ptr<stores::DataDir>> OpenToWrite(io::FileSystem& files) {
  auto directory = stores::DataDir::Open(files, kRaftDir, stores::DataDir::Missing::kCreate);
  if (!directory) return directory;
  if (auto synced = (*directory)->SyncFound(); !synced) return std::unexpected(synced.error());
  return directory;
}

io::Result<sm::PersistentMap> ReadState(io::FileSystem& files, const io::SimEngineImages& images,
                                        const stores::DataPaths& paths) {
  const auto number = images.Read(files, paths.state);
  if (number) return images.At(*number).CurrentRows();
  if (number.error().kind == io::ErrorKind::kNotFound) return sm::PersistentMap();
  return std::unexpected(number.error());
}

// Writes `image` in small batches, so that the import has several writes in flight. Returns false if a write fails.
bool WriteImage(const DiskImage& image, backup::ImportSink& sink) {
  constexpr std::size_t kPerBatch = 8;
  io::LogBatch batch = stores::BatchOf(image.log.ToContents());
  for (const Entry& entry : image.log.entries) {
    if (batch.append.size() % kPerBatch == 0 && !sink.WriteLog(std::exchange(batch, {}))) return false;
    batch.append.push_back(entry);
  }
  std::vector<sm::Row> rows;
  for (auto row = image.state.LowerBound(""); row.Valid(); row.Next()) {
    if (rows.size() == kPerBatch && !sink.WriteState(std::exchange(rows, {}))) return false;
    rows.emplace_back(row.row().first, row.row().second);
  }
  return sink.WriteLog(std::move(batch)) && sink.WriteState(std::move(rows));
}

io::Result<void> WriteFiles(io::FileSystem& files, const std::string& directory,
                            const std::map<std::string, std::string>& contents) {
  io::Result<void> result = io::CreateDirectories(files, directory);
  for (const auto& [name, bytes] : contents) {
    if (result) result = io::ReplaceFile(files, io::JoinPath(directory, name), bytes);
  }
  return result;
}

}  // namespace

stores::Backend MakeBackend(const StorageShape& shape, io::FileSystem& files, io::Workers& workers,
                            const io::Clock& clock, Prng& random, io::SimEngineOptions engine) {
  engine.seed = random.Next();
  return {.files = files,
          .workers = workers,
          .clock = clock,
          .random = [&random] { return random.Next(); },
          .open_log = [](const auto& options, const auto& env) { return stores::OpenSegmentLog(options, env); },
          .open_engine = io::SimEngineOpener(std::move(engine), shape.images, files),
          .salvage_state = [&files, &images = shape.images](
                               const std::string& directory, LogIndex,
                               const stores::OnLoss&) -> io::Result<std::shared_ptr<const sm::Reader>> {
            ASSIGN_OR_RETURN(const auto number, images.Read(files, directory));
            return std::make_shared<sm::MapReader>(images.At(number).CurrentRows());
          },
          .segment_bytes = shape.segment_bytes,
          .table_bytes = shape.table_bytes};
}

io::Result<DiskImage> ReadDirectory(const stores::Backend& backend, const io::SimEngineImages& images,
                                    const std::string& raft_dir, const std::optional<sm::PersistentMap>& lost_state) {
  const auto directory = stores::DataDir::Open(backend.files, raft_dir, stores::DataDir::Missing::kFail);
  if (!directory && directory.error().kind == io::ErrorKind::kNotFound) return DiskImage();
  if (!directory) return std::unexpected(directory.error());
  if ((*directory)->is_upstream()) return DiskImage();
  StoppedLoop loop;
  ASSIGN_OR_RETURN(const stores::DataPaths paths, stores::WithFetchedState(backend, (*directory)->paths()));
  auto state = ReadState(backend.files, images, paths);
  if (!state && lost_state) state = *lost_state;
  if (!state) return std::unexpected(state.error());
  const auto log =
      backend.OpenLog((*directory)->paths(), stores::LogUse::kRead, loop, {sm::ReadLastApplied(sm::MapReader(*state))});
  if (!log) return std::unexpected(log.error());
  auto contents = (*log)->Load();
  if (!contents) return std::unexpected(contents.error());
  return DiskImage{LogImage::Of(*std::move(contents)), *std::move(state)};
}

io::Result<void> ImportImage(const stores::Backend& backend, const DiskImage& image) {
  const auto directory = OpenToWrite(backend.files);
  if (!directory) return std::unexpected(directory.error());
  const auto content = stores::NewContent::Begin(backend, **directory);
  if (!content) return std::unexpected(content.error());
  if (!WriteImage(image, **content)) return std::unexpected((*content)->failure().value_or(io::Error()));
  return (*content)->Commit("imported");
}

io::Result<void> StartAndStop(const stores::Backend& backend, sm::WriteBatch rows) {
  StoppedLoop loop;
  const auto ignore = [](const std::string&) {};
  const auto stores = stores::NodeStores::Open(backend, {.raft_dir = kRaftDir, .messages = {ignore, ignore}}, loop);
  if (!stores) return std::unexpected(stores.error());
  stores::StateStore& state = (*stores)->state();
  if (rows.changes.empty() || state.Write(std::move(rows))) return {};
  return std::unexpected(state.failure().value_or(io::Error()));
}

io::Result<void> WriteUpstreamDirectory(io::FileSystem& files, const std::vector<std::string>& backup, Prng& random) {
  const UpstreamFiles upstream = UpstreamDirectoryOf(backup, {.records_per_file = random.Between(3, 100),
                                                              .rows_per_block = random.Between(1, 20),
                                                              .removed_entries = random.Below(3)});
  const stores::DataPaths paths(io::JoinPath(kRaftDir, stores::kMetaDirName));
  io::Result<void> result = WriteFiles(files, paths.log, upstream.log);
  if (result) result = WriteFiles(files, paths.snapshot, upstream.snapshots);
  return result ? WriteFiles(files, paths.meta, {{"VERSION", R"({"version":"V004"})"}}) : result;
}

}  // namespace metasrv::sim
