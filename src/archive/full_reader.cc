#include "archive/full_reader.h"

#include <utility>

#include "archive/object_reader.h"
#include "archive/requests.h"
#include "archive/state_sink.h"

namespace metasrv::archive {
namespace {

// Returns the state hash of the lines.
io::Result<std::uint64_t> ReadLines(const Bucket& bucket, const FullBackup& full, StateSink& sink,
                                    const OnLine& on_line) {
  ObjectReader reader(bucket, full.history, NameOf(full));
  backup::Importer importer(sink);
  const auto refused = [&](const backup::ImportError& error) {
    return sink.has_failed() ? ScratchFailed() : Corrupt(reader.name(), ToString(error));
  };
  while (true) {
    const auto line = reader.NextLine();
    if (!line) return std::unexpected(line.error());
    if (!*line) break;
    if (const auto added = importer.Add(**line); !added) return refused(added.error());
    if (on_line) on_line(reader.fetched_bytes());
  }
  const auto report = importer.Finish();
  if (!report) return refused(report.error());
  const auto& last = report->last_applied;
  if (!last || last->index != full.at.index || last->term != full.at.term) {
    return Corrupt(reader.name(), "its last entry is not the one that its name states");
  }
  return report->state_hash;
}

}  // namespace

io::Result<void> ReadFull(const Bucket& bucket, const FullBackup& full, ScratchState* state, const OnLine& on_line) {
  StateSink sink(state);
  const auto lines_hash = ReadLines(bucket, full, sink, on_line);
  if (!lines_hash) return std::unexpected(lines_hash.error());
  ObjectReader reader(bucket, full.history, RequestsNameOf(full));
  const auto hash = ReadRequests(reader, *lines_hash, [state](sm::WriteBatch rows) -> io::Result<void> {
    if (state != nullptr && !state->Write(std::move(rows))) return ScratchFailed();
    return {};
  });
  if (!hash) return std::unexpected(hash.error());
  if (*hash != full.state_hash) return Corrupt(NameOf(full), "its state hash is not the one that its name states");
  return {};
}

std::unexpected<io::Error> ScratchFailed() {
  return std::unexpected(io::Error{io::ErrorKind::kPoisoned, "cannot write the temporary state of the replay"});
}

}  // namespace metasrv::archive
