#include "archive/log_object.h"

#include <utility>

#include "archive.pb.h"
#include "archive/object_encoder.h"
#include "archive/object_reader.h"
#include "backup/format/record.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

constexpr std::size_t kRecordOverheadBytes = 32;

void ToRecord(const TimedEntry& timed, pb::ArchivedEntry& record) {
  const Entry& entry = timed.entry;
  record.set_term(entry.id.term.value());
  record.set_leader(entry.id.leader.value());
  record.set_time_ms(timed.time.value());
  switch (entry.kind) {
    case EntryKind::kBlank: return record.clear_payload();
    case EntryKind::kNormal: *record.mutable_command() = *entry.payload; return;
    case EntryKind::kMembership: *record.mutable_membership() = backup::ToProto(*entry.membership); return;
  }
}

Entry EntryOf(pb::ArchivedEntry& record, LogIndex index) {
  const LogId id{Term(record.term()), NodeId(record.leader()), index};
  if (record.has_command()) return Entry::Normal(id, std::move(*record.mutable_command()));
  return record.has_membership() ? Entry::OfMembership(id, backup::FromProto(record.membership())) : Entry::Blank(id);
}

io::Result<std::vector<TimedEntry>> ReadEntries(ObjectReader& reader, LogIndex index) {
  std::vector<TimedEntry> entries;
  std::size_t bytes = 0;
  for (pb::ArchivedEntry record;; index = index.Next()) {
    ASSIGN_OR_RETURN(const auto has_more, reader.NextRecord(record));
    if (!has_more) return entries;
    entries.push_back({EntryOf(record, index), WallMillis(record.time_ms())});
    bytes += entries.back().entry.ByteSize();
    if (entries.size() > kLogObjectEntriesMax || bytes > kContentBytesMax) {
      return Corrupt(reader.name(), "it exceeds the limit of 65,536 entries or 1 GiB");
    }
  }
}

}  // namespace

std::string EncodeLog(const std::optional<Key>& key, const LogObject& log, const LogContent& content) {
  std::size_t size = kRecordOverheadBytes;
  for (const TimedEntry& timed : content.entries) size += timed.entry.ByteSize() + kRecordOverheadBytes;
  std::string records;
  records.reserve(size);
  pb::ArchivedLogHeader header;
  header.set_previous_term(content.previous_term.value());
  header.set_previous_time_ms(content.previous_time.value());
  if (content.state_hash) header.set_state_hash(*content.state_hash);
  AppendRecord(header, records);
  pb::ArchivedEntry record;
  for (const TimedEntry& timed : content.entries) {
    ToRecord(timed, record);
    AppendRecord(record, records);
  }
  return ObjectEncoder(key, NameOf(log)).Finish(records);
}

io::Result<LogContent> ReadLog(const Bucket& bucket, const LogObject& log) {
  ObjectReader reader(bucket, log.history, NameOf(log));
  pb::ArchivedLogHeader header;
  RETURN_IF_ERROR(reader.NextRecord(header));
  ASSIGN_OR_RETURN(auto entries, ReadEntries(reader, log.first));
  if (entries.empty() || entries.back().entry.id.index != log.last.index ||
      entries.back().entry.id.term != log.last.term) {
    return Corrupt(reader.name(), "its entries are not those that its name states");
  }
  return LogContent{Term(header.previous_term()), WallMillis(header.previous_time_ms()), std::move(entries),
                    header.has_state_hash() ? std::optional(header.state_hash()) : std::nullopt};
}

}  // namespace metasrv::archive
