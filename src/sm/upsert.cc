#include "sm/upsert.h"

#include <string>
#include <utility>

#include "common/check.h"
#include "sm/layout.h"

namespace metasrv::sm {
namespace {

meta::KVMeta MakeMeta(std::uint64_t time_ms, const RequestedExpiry& expiry) {
  meta::KVMeta meta;
  if (expiry.ttl_ms.has_value()) {
    const std::uint64_t room = UINT64_MAX - time_ms;
    meta.set_expire_at(*expiry.ttl_ms <= room ? time_ms + *expiry.ttl_ms : UINT64_MAX);
  } else if (expiry.expire_at.has_value()) {
    meta.set_expire_at(*expiry.expire_at);
  }
  meta.set_proposed_at_ms(time_ms);
  return meta;
}

bool IsExpired(const meta::KVMeta& meta, std::uint64_t time_ms) {
  return meta.has_expire_at() && ExpireMillis(meta.expire_at()) < time_ms;
}

UpsertResult Replace(const EntryContext& entry, std::string_view key, const SharedRecord& next) {
  return {entry.state.ReplaceRecord(key, next), next};
}

// Takes a seq in every case; a value that has expired on arrival leaves nothing behind (§5.2, §5.3).
UpsertResult StoreRecord(const EntryContext& entry, std::string_view key, std::string data,
                         const RequestedExpiry& expiry) {
  const std::uint64_t seq = entry.state.NextSeq();
  meta::KVMeta meta = MakeMeta(entry.time_ms, expiry);
  if (IsExpired(meta, entry.time_ms)) return Replace(entry, key, nullptr);
  const auto record = std::make_shared<meta::SeqV>();
  record->set_seq(seq);
  record->set_data(std::move(data));
  *record->mutable_meta() = std::move(meta);
  return Replace(entry, key, record);
}

bool Accepts(Match match, const SharedRecord& current) { return match.Holds(current == nullptr ? 0 : current->seq()); }

Match MatchOf(const pb::MatchSeq& match) {
  switch (match.kind_case()) {
    case pb::MatchSeq::kExact: return Match::Exactly(match.exact());
    case pb::MatchSeq::kGe: return Match::AtLeast(match.ge());
    case pb::MatchSeq::kAny:
    case pb::MatchSeq::KIND_NOT_SET: return Match::Any();
  }
  return Match::Any();
}

RequestedExpiry ExpiryOf(const pb::MetaSpec& spec) {
  RequestedExpiry expiry;
  if (spec.has_expire_at()) expiry.expire_at = spec.expire_at();
  if (spec.has_ttl_ms()) expiry.ttl_ms = spec.ttl_ms();
  return expiry;
}

UpsertResult Dispatch(const EntryContext& entry, pb::UpsertKv& request) {
  const Match match = MatchOf(request.seq());
  switch (request.value().kind_case()) {
    case pb::Operation::kUpdate:
      return UpdateRecord(entry, request.key(), match, std::move(*request.mutable_value()->mutable_update()),
                          ExpiryOf(request.value_meta()));
    case pb::Operation::kDelete: return DeleteRecord(entry, request.key(), match);
    case pb::Operation::kAsIs: return TouchRecord(entry, request.key(), match, ExpiryOf(request.value_meta()));
    case pb::Operation::KIND_NOT_SET: break;
  }
  CheckFailed(__FILE__, __LINE__, "request.value().kind_case()", "an UpsertKV without an operation was replicated");
}

}  // namespace

UpsertResult UpdateRecord(const EntryContext& entry, std::string_view key, Match match, std::string value,
                          const RequestedExpiry& expiry) {
  const SharedRecord& current = entry.state.FindRecord(key);
  if (!Accepts(match, current)) return {current, current};
  return StoreRecord(entry, key, std::move(value), expiry);
}

UpsertResult DeleteRecord(const EntryContext& entry, std::string_view key, Match match) {
  const SharedRecord& current = entry.state.FindRecord(key);
  if (current == nullptr || !Accepts(match, current)) return {current, current};
  return Replace(entry, key, nullptr);
}

UpsertResult TouchRecord(const EntryContext& entry, std::string_view key, Match match, const RequestedExpiry& expiry) {
  const SharedRecord& current = entry.state.FindRecord(key);
  if (current == nullptr || !Accepts(match, current)) return {current, current};
  return StoreRecord(entry, key, current->data(), expiry);
}

void RunUpsert(const EntryContext& entry, pb::UpsertKv& request, pb::UpsertReply& reply) {
  const UpsertResult outcome = Dispatch(entry, request);
  if (outcome.prev != nullptr) entry.Tell(*outcome.prev, *reply.mutable_prev());
  if (outcome.result != nullptr) entry.Tell(*outcome.result, *reply.mutable_result());
}

}  // namespace metasrv::sm
