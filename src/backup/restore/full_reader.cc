#include "backup/restore/full_reader.h"

#include <utility>
#include <vector>

#include "backup/archive/object_reader.h"
#include "backup/archive/requests.h"
#include "backup/restore/knobs.h"
#include "backup/restore/state_sink.h"
#include "common/result.h"

namespace metasrv::restore {
namespace {

using archive::Bucket;
using archive::Corrupt;
using archive::FullBackup;
using archive::ObjectReader;
using ParsedLines = std::vector<std::expected<backup::Line, json::ParseError>>;

// Parses the lines of an object on a worker thread, one batch ahead of the caller.
class LineReader {
 public:
  LineReader(ObjectReader& object, io::Worker& worker) : object_(object), worker_(worker) { ParseAhead(); }
  ~LineReader() { worker_.WaitForJobs(0); }
  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  // Replaces `lines` by the next batch, which is empty at the end of the object.
  [[nodiscard]] io::Result<void> Next(ParsedLines& lines) {
    worker_.WaitForJobs(0);
    if (!status_) return status_;
    lines.swap(ahead_);
    ParseAhead();
    return {};
  }

 private:
  void ParseAhead() {
    worker_.Add([this] { status_ = Parse(); });
  }

  io::Result<void> Parse() {
    ahead_.clear();
    for (std::size_t bytes = 0; bytes < knobs.parsed_batch_bytes;) {
      ASSIGN_OR_RETURN(const auto text, object_.NextLine());
      if (!text) break;
      bytes += sizeof(backup::Line) + text->size();
      ahead_.push_back(parser_.Parse(*text));
    }
    return {};
  }

  ObjectReader& object_;
  io::Worker& worker_;
  backup::LineParser parser_;
  ParsedLines ahead_;
  io::Result<void> status_;
};

// Imports the backup's JSON lines into `sink`, and returns their state hash.
io::Result<std::uint64_t> ReadLines(const Bucket& bucket, const FullBackup& full, StateSink& sink, io::Worker& worker,
                                    const std::function<void()>& on_line) {
  ObjectReader object(bucket, full.history, NameOf(full));
  LineReader reader(object, worker);
  backup::Importer importer(sink);
  const auto refused = [&](const backup::ImportError& error) {
    if (sink.has_failed()) return ScratchFailed();
    if (!error.is_unknown) return Corrupt(object.name(), ToString(error));
    return std::unexpected(
        io::Error{io::ErrorKind::kIncompatible, "the object '" + object.name() + "': " + ToString(error)});
  };
  ParsedLines lines;
  do {
    RETURN_IF_ERROR(reader.Next(lines));
    for (auto& line : lines) {
      if (const auto added = importer.Add(std::move(line)); !added) return refused(added.error());
      if (on_line) on_line();
    }
  } while (!lines.empty());
  const auto report = importer.Finish();
  if (!report) return refused(report.error());
  const auto& last = report->last_applied;
  if (!last || last->index != full.at.index || last->term != full.at.term) {
    return Corrupt(object.name(), "its last entry is not the one that its name states");
  }
  return report->state_hash;
}

}  // namespace

io::Result<void> ReadFull(const Bucket& bucket, const FullBackup& full, ScratchState* state, io::Worker& reader,
                          const std::function<void()>& on_line) {
  StateSink sink(state);
  ASSIGN_OR_RETURN(const auto lines_hash, ReadLines(bucket, full, sink, reader, on_line));
  ObjectReader requests(bucket, full.history, RequestsNameOf(full));
  ASSIGN_OR_RETURN(const auto hash,
                   ReadRequests(requests, lines_hash, [state](sm::WriteBatch rows) -> io::Result<void> {
                     if (state != nullptr && !state->Write(std::move(rows))) return ScratchFailed();
                     return {};
                   }));
  if (hash != full.state_hash) return Corrupt(NameOf(full), "its state hash is not the one that its name states");
  return {};
}

}  // namespace metasrv::restore
