#include <memory>
#include <utility>

#include "backup/export/coverage.h"
#include "backup/export/exporter.h"
#include "backup/format/encode.h"
#include "common/pull.h"
#include "server/api/call_error.h"
#include "server/api/item_stream.h"
#include "server/api/keys_layout.h"
#include "server/api/knobs.h"
#include "server/api/meta_api.h"
#include "server/api/read_items.h"
#include "sm/read.h"

namespace metasrv::server {
namespace {

constexpr std::uint64_t kDefaultChunkLines = 32;
// Exports use batches that are this many times larger than usual. The export thread sleeps after each batch, and on a
// busy machine it then waits for a core as long as a usual batch takes.
constexpr std::size_t kBatchFactor = 4;

backup::Source ToSource(node::ExportSource source) {
  return {source.node_id,        source.hard_state,       source.committed,       source.purged,
          std::move(source.log), std::move(source.state), source.has_other_voters};
}

// Collects the lines of the export into chunks.
BatchMaker::Make MakeLines(node::ExportSource source, std::uint64_t chunk_lines) {
  return [records = Pull(backup::ExportRecords(ToSource(std::move(source)))), chunk_lines](Batch& batch) mutable {
    std::string line;  // a capture would keep the capacity of the longest line while the export is stalled
    std::uint64_t lines = 0;
    std::size_t bytes = 0;
    return batch.AddRepeated(meta::ExportedChunk::kDataFieldNumber, [&]() -> std::optional<std::string_view> {
      if (lines == chunk_lines || bytes >= api_knobs.export_chunk_bytes_max) return std::nullopt;
      const backup::Record* const record = records.Next();
      if (record == nullptr) return std::nullopt;
      line.clear();
      backup::AppendLine(*record, &line);
      ++lines;
      bytes += line.size();
      return line;
    });
  };
}

// Sends each part of a binary backup as one chunk.
BatchMaker::Make MakeParts(node::ExportSource source) {
  return [parts = Pull(backup::ExportParts(ToSource(std::move(source))))](Batch& batch) mutable {
    pb::BackupPart* const part = parts.Next();
    if (part == nullptr) return false;
    meta::ExportedChunk chunk;
    if (part->has_line()) chunk.add_data(std::move(*part->mutable_line()));
    if (part->has_rows()) chunk.set_rows(std::move(*part->mutable_rows()));
    chunk.set_old_expiries(part->old_expiries());
    batch.Add(chunk);
    return true;
  };
}

// Returns the value of the coverage header, which tells the client whether the export has every acknowledged write.
std::string_view CoverageOf(const node::Node& node, node::ReadStatus read, const sm::Reader& state) {
  if (read == node::ReadStatus::kReady) return backup::kCoverageConfirmed;
  if (!node.raft().membership().Contains(node.id())) return backup::kCoverageNotAMember;
  // Every leader begins its term with an entry.
  const bool is_as_imported = node.raft().log().end() == LogIndex(sm::ReadImport(state).log_end());
  return is_as_imported ? backup::kCoverageImported : backup::kCoverageUnconfirmed;
}

void SendExport(const ApiContext& context, const CallRef& call, const Reply& reply, const meta::ExportRequest& request,
                node::ReadStatus read) {
  if (!call->listening()) return reply.meter().EndStream(false);
  auto source = context.node.Export(request.wants_rows() ? node::ExportedLog::kUnapplied : node::ExportedLog::kAll);
  if (!source) return reply.Fail(ErrorOfState(source.error()));
  const std::string_view coverage = CoverageOf(context.node, read, *source->state);
  context.observer.ExportBegan(*call, coverage == backup::kCoverageConfirmed);
  call->AddHeader(backup::kCoverageHeader, std::string(coverage));
  // The export's log cursor holds a list of the cached entries, and a read buffer of about four batches.
  call->SetHandlerBytes(context.node.status().log_cached_items * sizeof(Entry) + 4 * context.batch_bytes);
  const std::uint64_t chunk_lines = request.chunk_size() == 0 ? kDefaultChunkLines : request.chunk_size();
  BatchMaker::Make make =
      request.wants_rows() ? MakeParts(*std::move(source)) : MakeLines(*std::move(source), chunk_lines);
  std::make_shared<ItemStream>(context, call, reply.meter(), ItemKind::kNone, context.exports,
                               kBatchFactor * context.batch_bytes, std::move(make))
      ->Begin();
}

BatchMaker::Make MakeLayout(std::shared_ptr<const sm::Reader> state, const meta::KeysLayoutRequest& request) {
  return [layout = std::make_unique<KeysLayout>(std::move(state), request)](Batch& batch) {
    const auto next = layout->Next();
    if (next) batch.Add(*next);
    return next.has_value();
  };
}

}  // namespace

void MetaApi::Export(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kExport, bytes.size());
  meta::Empty request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  StartExport(call, reply, {});
}

void MetaApi::ExportV1(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kExport, bytes.size());
  meta::ExportRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  StartExport(call, reply, request);
}

// The export begins with a linearizable read, after which the state has every acknowledged write. If the read fails,
// the node still exports what it has.
void MetaApi::StartExport(const CallRef& call, const Reply& reply, const meta::ExportRequest& request) {
  context_.node.Read([&context = context_, call, reply, request](const node::ReadResult& view) {
    if (view.status == node::ReadStatus::kStopped) return reply.Fail(ErrorOfRead(view.status));
    // The empty job defers the export to a task of its own. A read completes in the middle of the node's work, when the
    // log and the state need not agree.
    context.lists.Run([] {}, [&context, call, reply, request,
                              read = view.status] { SendExport(context, call, reply, request, read); });
  });
}

void MetaApi::SnapshotKeysLayout(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kOther, bytes.size());
  meta::KeysLayoutRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  auto state = context_.node.LocalState();
  if (!state) return reply.Fail(ErrorOfState(state.error()));
  BatchMaker::Make make = [](Batch&) { return false; };
  if (request.live() || context_.node.status().snapshot)
    make = MakeLayout(UntilCancelled(*std::move(state), *call), request);
  std::make_shared<ItemStream>(context_, call, reply.meter(), ItemKind::kNone, context_.lists, context_.batch_bytes,
                               std::move(make))
      ->Begin();
}

}  // namespace metasrv::server
