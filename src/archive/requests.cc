#include "archive/requests.h"

#include <utility>

#include "archive.pb.h"
#include "archive/knobs.h"
#include "archive/object_encoder.h"
#include "common/result.h"
#include "sm/dedup.h"
#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "sm/state_hash.h"

namespace metasrv::archive {
namespace {

pb::ArchivedRequest RequestAt(const sm::Reader& state, const sm::Iterator& row) {
  const auto slot = sm::ParseRow<pb::RequestPlace>(row.value());
  pb::ArchivedRequest request;
  request.set_id(slot.id());
  request.set_time_ms(slot.time_ms());
  request.set_bytes(static_cast<std::uint32_t>(slot.bytes()));
  if (const auto stored = state.Get(sm::RequestRow(slot.id()))) {
    auto known = sm::ParseRow<pb::KnownRequest>(*stored);
    if (sm::RequestPlaceRow(known.number()) == row.key()) *request.mutable_reply() = std::move(*known.mutable_reply());
  }
  return request;
}

// Adds the rows that append `request` to the queue of remembered requests.
void AddRows(const pb::ArchivedRequest& request, pb::RequestPlaces& queue, sm::WriteBatch& rows) {
  pb::RequestPlace slot;
  slot.set_time_ms(request.time_ms());
  slot.set_id(request.id());
  slot.set_bytes(request.bytes());
  rows.Put(sm::RequestPlaceRow(queue.next()), slot.SerializeAsString());
  if (request.has_reply()) {
    pb::KnownRequest known;
    known.set_time_ms(request.time_ms());
    known.set_number(queue.next());
    *known.mutable_reply() = request.reply();
    rows.Put(sm::RequestRow(request.id()), known.SerializeAsString());
  }
  queue.set_next(queue.next() + 1);
  queue.set_bytes(queue.bytes() + request.bytes());
}

// Replaces the expiry row that the import has written by one that stores its own seq, and updates `state_hash`.
void AddRow(const pb::ArchivedExpiry& expiry, std::uint64_t& state_hash, sm::WriteBatch& rows) {
  const std::string row = sm::ExpireRow(expiry.time_ms(), expiry.seq());
  pb::ExpireValue value;
  value.set_key(expiry.key());
  value.set_seq(sm::kExpiryValueSeq);
  state_hash -= sm::RowHash(row, value.SerializeAsString());
  value.set_seq(expiry.seq());
  state_hash += sm::RowHash(row, value.SerializeAsString());
  rows.Put(row, value.SerializeAsString());
}

io::Result<pb::ArchivedRequestsHeader> ReadHeader(ObjectReader& reader) {
  pb::ArchivedRequestsHeader header;
  ASSIGN_OR_RETURN(const auto has_header, reader.NextRecord(header));
  if (!has_header) return Corrupt(reader.name(), "it has no header");
  return header;
}

}  // namespace

bool RequestsEncoder::Next(std::size_t bytes, std::string& content) {
  if (!request_queue_) {
    pb::ArchivedRequestsHeader header;
    header.set_log_time_ms(sm::ReadLogTime(state_).value());
    AppendRecord(header, content);
    const std::string table(1, sm::kRequestPlaceTable);
    request_queue_ = state_.Scan(table, sm::PrefixEnd(table));
  }
  pb::ArchivedRow record;
  std::size_t read = 0;
  for (; request_queue_->Valid() && read < bytes; request_queue_->Next()) {
    *record.mutable_request() = RequestAt(state_, *request_queue_);
    AppendRecord(record, content);
    read += record.ByteSizeLong();
  }
  return request_queue_->Valid();
}

io::Result<WallMillis> ReadLogTime(const Bucket& bucket, const FullBackup& full) {
  ObjectReader reader(bucket, full.history, RequestsNameOf(full));
  ASSIGN_OR_RETURN(const auto header, ReadHeader(reader));
  return WallMillis(header.log_time_ms());
}

io::Result<std::uint64_t> ReadRequests(ObjectReader& reader, std::uint64_t state_hash,
                                       const std::function<io::Result<void>(sm::WriteBatch)>& write) {
  ASSIGN_OR_RETURN(const auto header, ReadHeader(reader));
  pb::RequestPlaces queue;
  sm::WriteBatch rows;
  std::size_t bytes = 0;
  for (pb::ArchivedRow record;;) {
    ASSIGN_OR_RETURN(const auto has_more, reader.NextRecord(record));
    if (!has_more) break;
    if (record.request().time_ms() > header.log_time_ms()) {
      return Corrupt(reader.name(), "a request is later than the state");
    }
    // A record with this seq could add a row without changing the state hash, so the hash check would miss it.
    if (record.expiry().seq() == sm::kExpiryValueSeq) return Corrupt(reader.name(), "an expiry entry has the seq 1");
    if (record.has_request()) AddRows(record.request(), queue, rows);
    if (record.has_expiry()) AddRow(record.expiry(), state_hash, rows);
    if (queue.next() > sm::knobs.known_requests_max)
      return Corrupt(reader.name(), "it has more requests than a state keeps");
    bytes += sizeof(sm::WriteBatch::Change) + record.ByteSizeLong();
    if (bytes < knobs.request_batch_bytes) continue;
    RETURN_IF_ERROR(write(std::exchange(rows, {})));
    bytes = 0;
  }
  rows.Put(std::string(sm::kRequestPlacesRow), queue.SerializeAsString());
  rows.Put(std::string(sm::kLogTimeRow), std::to_string(header.log_time_ms()));
  rows.Put(std::string(sm::kStateHashRow), std::to_string(state_hash));
  RETURN_IF_ERROR(write(std::move(rows)));
  return state_hash;
}

}  // namespace metasrv::archive
