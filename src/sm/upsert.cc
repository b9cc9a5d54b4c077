#include "sm/upsert.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "sm/cascade.h"
#include "sm/layout.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

std::optional<std::uint64_t> ExpireAt(std::uint64_t time_ms, const RequestedExpiry& expiry) {
  if (!expiry.ttl_ms) return expiry.expire_at;
  return time_ms + std::min(*expiry.ttl_ms, UINT64_MAX - time_ms);
}

UpsertResult Replace(const EntryContext& entry, std::string_view key, SharedRecord next) {
  return {ReplaceAndCascade(entry.state, key, next, entry.time_ms), std::move(next)};
}

// Takes a seq in every case; a value that has expired on arrival leaves nothing behind (§5.2, §5.3).
UpsertResult StoreRecord(const EntryContext& entry, std::string_view key, std::string_view data,
                         const RequestedExpiry& expiry, const CascadeIds& ids) {
  const std::uint64_t seq = entry.state.NextSeq();
  const std::optional<std::uint64_t> expire_at = ExpireAt(entry.time_ms, expiry);
  if (expire_at && ExpireMillis(*expire_at) < entry.time_ms) return Replace(entry, key, nullptr);
  return Replace(entry, key, std::make_shared<const Record>(seq, data, expire_at, entry.time_ms, ids));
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

UpsertResult Dispatch(const EntryContext& entry, const pb::UpsertKv& request) {
  const Match match = MatchOf(request.seq());
  switch (request.value().kind_case()) {
    case pb::Operation::kUpdate:
      return UpdateRecord(entry, request.key(), match, request.value().update(), ExpiryOf(request.value_meta()));
    case pb::Operation::kDelete: return DeleteRecord(entry, request.key(), match);
    case pb::Operation::kAsIs: return TouchRecord(entry, request.key(), match, ExpiryOf(request.value_meta()));
    case pb::Operation::KIND_NOT_SET: break;
  }
  CheckFailed(__FILE__, __LINE__, "request.value().kind_case()", "an UpsertKV without an operation was replicated");
}

}  // namespace

UpsertResult UpdateRecord(const EntryContext& entry, std::string_view key, Match match, std::string_view value,
                          const RequestedExpiry& expiry, std::optional<std::uint64_t> owner) {
  const SharedRecord& current = entry.state.FindRecord(key);
  if (!Accepts(match, current)) return {current, current};
  CascadeIds ids = IdsOf(current);
  if (owner) ids.owner = owner;
  return StoreRecord(entry, key, value, expiry, ids);
}

UpsertResult DeleteRecord(const EntryContext& entry, std::string_view key, Match match) {
  const SharedRecord& current = entry.state.FindRecord(key);
  if (current == nullptr || !Accepts(match, current)) return {current, current};
  return Replace(entry, key, nullptr);
}

UpsertResult TouchRecord(const EntryContext& entry, std::string_view key, Match match, const RequestedExpiry& expiry) {
  const SharedRecord& current = entry.state.FindRecord(key);
  if (current == nullptr || !Accepts(match, current)) return {current, current};
  return StoreRecord(entry, key, current->data(), expiry, current->ids());
}

UpsertResult MakeOwner(const EntryContext& entry, std::string_view key, Match match) {
  const SharedRecord& current = entry.state.FindRecord(key);
  if (current == nullptr || !Accepts(match, current) || current->ids().own) return {current, current};
  const meta::KVMeta meta = current->Decode().meta();
  RequestedExpiry expiry;
  if (meta.has_expire_at()) expiry.expire_at = meta.expire_at();
  return StoreRecord(entry, key, current->data(), expiry, {entry.state.last_seq() + 1, current->ids().owner});
}

void RunUpsert(const EntryContext& entry, const pb::UpsertKv& request, pb::UpsertReply& reply) {
  const UpsertResult outcome = Dispatch(entry, request);
  if (const auto prev = entry.Tell(outcome.prev)) *reply.mutable_prev() = ParseRow<meta::SeqV>(*prev);
  if (const auto result = entry.Tell(outcome.result)) *reply.mutable_result() = ParseRow<meta::SeqV>(*result);
}

}  // namespace metasrv::sm
