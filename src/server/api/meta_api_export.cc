#include <memory>
#include <utility>

#include "backup/exporter.h"
#include "server/api/item_stream.h"
#include "server/api/keys_layout.h"
#include "server/api/meta_api.h"

namespace metasrv::server {
namespace {

constexpr std::uint64_t kDefaultChunkLines = 32;

// A chunk ends early rather than come near the message limit; one longer line still goes alone.
constexpr std::size_t kChunkBytesMax = std::size_t{4} * 1024 * 1024;

backup::Source ToSource(node::ExportSource source) {
  return {source.node_id, source.hard_state,     source.committed,
          source.purged,  std::move(source.log), std::move(source.state)};
}

// Collects the lines of the export into chunks.
class Chunks {
 public:
  Chunks(node::ExportSource source, std::uint64_t chunk_lines)
      : exporter_(std::make_unique<backup::Exporter>(ToSource(std::move(source)))), chunk_lines_(chunk_lines) {}

  bool operator()(Batch& batch) {
    meta::ExportedChunk chunk;
    std::size_t bytes = 0;
    for (std::uint64_t i = 0; i < chunk_lines_ && bytes < kChunkBytesMax && exporter_->Next(&line_); ++i) {
      chunk.add_data(line_);
      bytes += line_.size();
    }
    if (chunk.data_size() == 0) return false;
    batch.Add(chunk);
    return true;
  }

 private:
  std::unique_ptr<backup::Exporter> exporter_;
  std::uint64_t chunk_lines_;
  std::string line_;
};

BatchMaker::Make MakeLayout(std::shared_ptr<const sm::Reader> state, std::optional<std::uint32_t> depth) {
  return [layout = std::make_unique<KeysLayout>(std::move(state), depth)](Batch& batch) {
    const auto next = layout->Next();
    if (next) batch.Add(*next);
    return next.has_value();
  };
}

}  // namespace

void MetaApi::Export(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallKind::kOther, bytes.size());
  meta::Empty request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  StartExport(call, reply.meter(), kDefaultChunkLines);
}

void MetaApi::ExportV1(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallKind::kOther, bytes.size());
  meta::ExportRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  StartExport(call, reply.meter(), request.chunk_size() == 0 ? kDefaultChunkLines : request.chunk_size());
}

void MetaApi::StartExport(const CallRef& call, const CallMeter& meter, std::uint64_t chunk_lines) {
  std::make_shared<ItemStream>(context_, call, meter, ItemKind::kNone, context_.exports,
                               Chunks(context_.node.Export(), chunk_lines))
      ->Begin();
}

void MetaApi::SnapshotKeysLayout(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallKind::kOther, bytes.size());
  meta::KeysLayoutRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  const auto depth = request.has_depth() ? std::optional(request.depth()) : std::nullopt;
  BatchMaker::Make make = [](Batch&) { return false; };
  if (context_.node.status().snapshot) make = MakeLayout(context_.node.LocalState(), depth);
  std::make_shared<ItemStream>(context_, call, reply.meter(), ItemKind::kNone, context_.lists, std::move(make))
      ->Begin();
}

}  // namespace metasrv::server
