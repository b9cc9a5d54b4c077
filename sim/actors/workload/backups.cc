#include "sim/actors/workload/backups.h"

#include <algorithm>
#include <array>
#include <utility>

#include "io/sim/sim_clock.h"
#include "sim/checkers/backups/backup_check.h"
#include "sim/checkers/backups/import_check.h"
#include "sim/checkers/backups/line_check.h"
#include "sim/checkers/tools/past_check.h"
#include "sim/checkers/tools/tool_check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/restore.h"

namespace metasrv::sim {
namespace {

constexpr Property kChunksHaveTheirSize = {
    "an export comes in chunks",
    "Every chunk of an export but the last has as many lines as the client asked for, unless it reaches 4 MiB first.",
    "grpc-api.md §8"};

constexpr io::DrawKind kBackupPlan("backup.plan");
constexpr std::uint64_t kDefaultChunkLines = 32;
// Only one in kLargeSampleRate backups with a line this large goes through the tools, because that costs several times
// as much as the rest of a run.
constexpr std::size_t kLargeLineBytes = std::size_t{1} << 20U;
constexpr std::uint64_t kLargeSampleRate = 8;

}  // namespace

BackupClient::BackupClient(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
                           Verdict& verdict, Probes& probes, Checks checks)
    : world_(world),
      options_(options),
      cluster_(cluster),
      checkers_(checkers),
      verdict_(verdict),
      probes_(probes),
      checks_(checks),
      api_(world, cluster.streams(), options) {}

void BackupClient::Take(NodeId node, Done done) {
  constexpr std::array<std::uint64_t, 5> kChunkSizes = {0, 1, 3, 33, 1000};
  const std::uint64_t operation = cluster_.NewOperation();
  Prng prng(world_.draws().RawAt(kBackupPlan, 0, operation));
  const bool is_v1 = prng.Below(2) == 0;
  meta::ExportRequest request;
  if (is_v1) request.set_chunk_size(kChunkSizes[prng.Below(kChunkSizes.size())]);
  const std::uint64_t chunk_lines = request.chunk_size() != 0 ? request.chunk_size() : kDefaultChunkLines;
  ApiCall call{
      .operation = operation, .method = is_v1 ? "ExportV1" : "Export", .messages = {request.SerializeAsString()}};
  MaybeCancelEarly(call, options_, prng);
  api_.Ask(node, std::move(call),
           [this, operation, chunk_lines, prng, done = std::move(done)](const auto& end, const auto& chunks) {
             const auto began = checkers_.ledger().exports.extract(operation);
             if (!end.status.ok() || began.empty()) return done(std::nullopt);
             done(Check(chunks, chunk_lines, began.mapped(), prng));
           });
}

std::vector<std::string> BackupClient::Check(const std::vector<std::string>& chunks, std::uint64_t chunk_lines,
                                             const ApiLedger::Export& began, Prng prng) {
  std::vector<std::string> lines;
  for (const std::string& bytes : chunks) {
    meta::ExportedChunk chunk;
    const auto count = static_cast<std::uint64_t>(chunk.ParseFromString(bytes) ? chunk.data_size() : 0);
    const bool may_be_short =
        &bytes == &chunks.back() || bytes.size() >= options_.knobs.at("api.export_chunk_bytes_max");
    if (count == 0 || count > chunk_lines || (count < chunk_lines && !may_be_short)) {
      verdict_.Broken(kChunksHaveTheirSize, std::to_string(count) + " lines instead of " + std::to_string(chunk_lines));
    }
    for (std::string& line : *chunk.mutable_data()) lines.push_back(std::move(line));
  }
  probes_.Hit(Probe::k_backup_compared);
  began.expected.Check(lines, verdict_);
  if (checks_ == Checks::kLines) return lines;
  History& history = began.branch->replicas.history();
  if (!verdict_.failed()) CheckBackup(lines, history, verdict_);
  if (verdict_.failed()) return lines;
  const bool replays = options_.named_ppm == 0 && prng.Below(2) == 0;
  if (replays) {
    CheckChangedLines(lines, prng, verdict_);
  } else {
    CheckCorruptionIsDetected(lines, prng, verdict_);
    CheckVerifyReport(lines, prng, verdict_);
  }
  const bool is_large = std::ranges::any_of(lines, [](const auto& line) { return line.size() > kLargeLineBytes; });
  if (verdict_.failed() || (is_large && prng.Below(kLargeSampleRate) != 0)) return lines;
  const io::SimClock clock(world_);
  ToolMachine machine(options_, clock, prng.Next());
  CheckTools(lines, machine, verdict_, probes_);
  if (!replays || verdict_.failed()) return lines;
  ToolMachine another(options_, clock, prng.Next());
  PastCheck(history, another, verdict_, probes_).Run(lines);
  return lines;
}

}  // namespace metasrv::sim
