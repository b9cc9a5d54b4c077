#include "sim/storage/disk_image.h"

#include <memory>
#include <ranges>
#include <utility>

#include "backup/export/exporter.h"
#include "backup/import/import.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

class ImageSink final : public backup::ImportSink {
 public:
  explicit ImageSink(DiskImage& image) : image_(image) {}
  std::expected<void, std::string> WriteLog(io::LogBatch batch) override {
    image_.log.Apply(batch);
    return {};
  }
  std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override {
    for (auto& [key, value] : rows) image_.state.Put(std::move(key), std::move(value));
    return {};
  }
  [[nodiscard]] bool HasRow(std::string_view key) const override { return image_.state.Find(key) != nullptr; }

 private:
  DiskImage& image_;
};

std::expected<DiskImage, std::string> Import(const std::vector<std::string>& lines,
                                             const std::optional<backup::NewCluster>& cluster, backup::SeqPlan seqs) {
  DiskImage image;
  ImageSink sink(image);
  backup::Importer importer(sink);
  for (const std::string& line : lines) {
    if (const auto added = importer.Add(line); !added) return std::unexpected(ToString(added.error()));
  }
  if (const auto report = importer.Finish(cluster, seqs); !report) return std::unexpected(ToString(report.error()));
  return image;
}

}  // namespace

bool HasSameContent(const DiskImage& one, const DiskImage& other) {
  if (one.log != other.log || one.state.size() != other.state.size()) return false;
  for (auto row = one.state.LowerBound(""); row.Valid(); row.Next()) {
    const std::string* value = other.state.Find(row.row().first);
    if (value == nullptr || *value != row.row().second) return false;
  }
  return true;
}

std::vector<std::string> ExportLines(const DiskImage& image) {
  io::LogContents log = image.log.ToContents();
  Membership membership = backup::FromProto(sm::ReadLastMembership(sm::MapReader(image.state)).membership());
  for (const Entry& entry : log.entries) {
    if (entry.kind == EntryKind::kMembership) membership = *entry.membership;
  }
  const NodeId node = log.node_id.value_or(NodeId());
  return std::ranges::to<std::vector<std::string>>(backup::ExportLines(
      {node, log.hard_state, log.committed, log.purged, std::make_unique<io::VectorCursor>(std::move(log.entries)),
       std::make_shared<sm::MapReader>(image.state), membership.HasVoterBesides(node)}));
}

std::expected<DiskImage, std::string> ImportLines(const std::vector<std::string>& lines,
                                                  const std::optional<backup::NewCluster>& cluster) {
  return Import(lines, cluster, {});
}

std::expected<DiskImage, std::string> TakeOverLines(const std::vector<std::string>& lines) {
  return Import(lines, std::nullopt, {.is_raised = false});
}

std::expected<backup::VerifyReport, std::string> VerifyLines(const std::vector<std::string>& lines) {
  backup::Verifier verifier;
  for (const std::string& line : lines) {
    if (const auto added = verifier.Add(line); !added) return std::unexpected(ToString(added.error()));
  }
  auto report = verifier.Finish();
  if (!report) return std::unexpected(ToString(report.error()));
  return *std::move(report);
}

std::string AnomaliesOf(const backup::VerifyReport& report) {
  std::string text;
  for (const backup::Anomaly& finding : report.findings) text += finding.text + ". ";
  for (const backup::Anomaly& warning : report.warnings) text += warning.text + ". ";
  return text;
}

}  // namespace metasrv::sim
