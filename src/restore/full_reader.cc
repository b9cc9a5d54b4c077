#include "restore/full_reader.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "archive/object_reader.h"
#include "archive/requests.h"
#include "common/result.h"
#include "restore/knobs.h"
#include "restore/state_sink.h"

namespace metasrv::restore {
namespace {

using archive::Bucket;
using archive::Corrupt;
using archive::FullBackup;
using archive::ObjectReader;
using Items = std::vector<backup::Item>;

// Refuses content that needs a newer release. A flipped bit can look the same, so the object's checksum decides first.
std::unexpected<io::Error> TooNew(ObjectReader& object, const std::string& reason) {
  if (const auto read = object.Skip(SIZE_MAX); !read) return std::unexpected(read.error());
  return std::unexpected(io::Error{io::ErrorKind::kIncompatible, "the object '" + object.name() + "': " + reason});
}

// Parses a full backup of either form on a worker thread, one batch ahead of the caller.
class ItemReader {
 public:
  ItemReader(ObjectReader& object, bool is_json, io::Worker& worker)
      : object_(object), is_json_(is_json), worker_(worker) {
    ParseAhead();
  }
  ~ItemReader() { worker_.WaitForJobs(0); }
  ItemReader(const ItemReader&) = delete;
  ItemReader& operator=(const ItemReader&) = delete;

  // Replaces `items` by the next batch, which is empty at the end of the object.
  [[nodiscard]] io::Result<void> Next(Items& items) {
    worker_.WaitForJobs(0);
    if (!status_) return status_;
    items.swap(ahead_);
    ParseAhead();
    return {};
  }

 private:
  void ParseAhead() {
    worker_.Add([this] { status_ = Parse(); });
  }

  io::Result<void> Parse() {
    ahead_.clear();
    if (!is_json_ && !std::exchange(has_begun_, true)) RETURN_IF_ERROR(CheckFirstLine());
    for (std::size_t bytes = 0; bytes < knobs.parsed_batch_bytes;) {
      ASSIGN_OR_RETURN(const auto size, is_json_ ? ParseLine() : ParsePart());
      if (!size) break;
      bytes += sizeof(backup::Item) + *size;
    }
    return {};
  }

  io::Result<void> CheckFirstLine() {
    ASSIGN_OR_RETURN(const auto text, object_.NextLine());
    if (!text || !text->starts_with(backup::kBinarySignature)) return Corrupt(object_.name(), "it is no binary backup");
    const auto known = backup::CheckBinaryVersion(*text);
    return known ? io::Result<void>() : TooNew(object_, known.error().reason);
  }

  // These two return the size of what they have read, or nullopt at the end.
  io::Result<std::optional<std::size_t>> ParseLine() {
    ASSIGN_OR_RETURN(const auto text, object_.NextLine());
    if (!text) return std::nullopt;
    ahead_.emplace_back(parser_.Parse(*text));
    return text->size();
  }

  io::Result<std::optional<std::size_t>> ParsePart() {
    pb::BackupPart part;
    ASSIGN_OR_RETURN(const bool has_part, object_.NextRecord(part));
    if (!has_part)
      return has_ended_ ? io::Result<std::optional<std::size_t>>()
                        : Corrupt(object_.name(), std::string(backup::kLacksEndMarker));
    has_ended_ = part.has_state_hash();
    const std::size_t size = part.ByteSizeLong();
    ahead_.push_back(backup::ParsePart(std::move(part), parser_));
    return size;
  }

  ObjectReader& object_;
  const bool is_json_;
  io::Worker& worker_;
  backup::LineParser parser_;
  bool has_begun_ = false;
  bool has_ended_ = false;  // the last part was an end marker
  Items ahead_;
  io::Result<void> status_;
};

// Imports the backup's first object into `sink`, and returns its state hash.
io::Result<std::uint64_t> ReadState(const Bucket& bucket, const FullBackup& full, StateSink& sink, io::Worker& worker,
                                    const OnRows& on_rows) {
  ObjectReader object(bucket, full.history, NameOf(full));
  ItemReader reader(object, full.is_json, worker);
  backup::Importer importer(sink);
  const auto refused = [&](const backup::ImportError& error) {
    if (sink.has_failed()) return ScratchFailed();
    if (!error.is_unknown) return Corrupt(object.name(), ToString(error));
    worker.WaitForJobs(0);
    return TooNew(object, ToString(error));
  };
  Items items;
  do {
    RETURN_IF_ERROR(reader.Next(items));
    for (backup::Item& item : items) {
      if (on_rows) on_rows(backup::LineCount(item));
      if (const auto added = importer.AddItem(std::move(item)); !added) return refused(added.error());
    }
  } while (!items.empty());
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
                          const OnRows& on_rows) {
  StateSink sink(state);
  ASSIGN_OR_RETURN(const auto rows_hash, ReadState(bucket, full, sink, reader, on_rows));
  ObjectReader requests(bucket, full.history, RequestsNameOf(full));
  ASSIGN_OR_RETURN(const auto hash, ReadRequests(requests, rows_hash, [state](sm::WriteBatch rows) -> io::Result<void> {
                     if (state != nullptr && !state->Write(std::move(rows))) return ScratchFailed();
                     return {};
                   }));
  if (hash != full.state_hash) return Corrupt(NameOf(full), "its state hash is not the one that its name states");
  return {};
}

}  // namespace metasrv::restore
