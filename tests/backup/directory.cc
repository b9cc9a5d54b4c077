#include "tests/backup/directory.h"

#include <ranges>
#include <utility>

#include "common/check.h"
#include "common/parse.h"
#include "sm/message_fields.h"

namespace metasrv::backup {
namespace {

Source SourceOf(const Directory& directory, NodeId id) {
  const io::LogContents log = *directory.log.Load();
  return {log.node_id.value_or(id),
          log.hard_state,
          log.committed,
          log.purged,
          std::make_unique<io::VectorCursor>(log.entries),
          directory.state.NewSnapshot()};
}

std::expected<std::unique_ptr<Directory>, std::string> ImportAll(const auto& inputs, const auto& add,
                                                                 const std::optional<NewCluster>& new_cluster) {
  auto directory = std::make_unique<Directory>();
  StoreSink sink(directory->log, directory->state);
  Importer importer(sink);
  for (const auto& input : inputs) {
    if (auto added = add(importer, input); !added.has_value()) return std::unexpected(ToString(added.error()));
  }
  auto report = importer.Finish(new_cluster);
  if (!report.has_value()) return std::unexpected(ToString(report.error()));
  directory->report = *report;
  return directory;
}

}  // namespace

void MemLogStore::Append(std::vector<Entry> entries) {
  for (Entry& entry : entries) {
    if (!contents_.entries.empty()) {
      CHECK(entry.id.index == contents_.entries.back().id.index.Next());
    } else if (contents_.purged.has_value()) {
      CHECK(entry.id.index == contents_.purged->index.Next());
    }
    contents_.entries.push_back(std::move(entry));
  }
}

void MemLogStore::Write(io::LogBatch batch, Done done) {
  if (batch.node_id.has_value()) contents_.node_id = batch.node_id;
  if (batch.hard_state.has_value()) contents_.hard_state = batch.hard_state;
  if (batch.committed.has_value()) contents_.committed = batch.committed;
  if (batch.reset_to.has_value()) {
    contents_.entries.clear();
    contents_.purged = batch.reset_to;
  }
  CHECK(!batch.truncate_from.has_value());
  Append(std::move(batch.append));
  if (batch.purge_to.has_value()) {
    contents_.purged = batch.purge_to;
    std::erase_if(contents_.entries, [&](const Entry& entry) { return entry.id.index <= batch.purge_to->index; });
  }
  done({});
}

std::expected<std::unique_ptr<Directory>, std::string> Import(const Lines& lines,
                                                              const std::optional<NewCluster>& new_cluster) {
  return ImportAll(
      lines, [](Importer& importer, std::string_view line) { return importer.Add(line); }, new_cluster);
}

std::expected<std::unique_ptr<Directory>, std::string> ImportBinary(const Parts& parts) {
  LineParser parser;
  return ImportAll(parts,
                   [&](Importer& importer, const auto& part) { return importer.AddItem(ParsePart(part, parser)); }, {});
}

std::string ExportBinary(const Directory& directory) {
  BinaryEncoder encoder;
  std::string binary;
  for (pb::BackupPart& part : ExportParts(SourceOf(directory, NodeId(0))))
    CHECK(encoder.Add(std::move(part), binary).has_value());
  encoder.Finish(binary);
  return binary;
}

Parts PartsOf(std::string_view binary) {
  TakeUntil(binary, '\n');
  Parts parts;
  for (pb::BackupPart part; const auto size = sm::TakeVarint(binary); binary.remove_prefix(*size)) {
    if (*size > binary.size() || !part.ParseFromArray(binary.data(), static_cast<int>(*size))) break;
    parts.push_back(part);
  }
  return parts;
}

Lines Export(const Directory& directory, NodeId id) {
  return std::ranges::to<Lines>(ExportLines(SourceOf(directory, id)));
}

}  // namespace metasrv::backup
