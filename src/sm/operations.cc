#include "sm/operations.h"

#include <algorithm>

#include "common/parse.h"
#include "sm/cascade.h"
#include "sm/message_writer.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

constexpr std::size_t kSequentialDigits = 21;

template <class Request>
Match MatchOr(const Request& request, Match otherwise) {
  return request.has_match_seq() ? Match::Exactly(request.match_seq()) : otherwise;
}

std::string PutResponse(const EntryContext& entry, std::string_view key, const UpsertResult& outcome) {
  using Response = meta::TxnPutResponse;
  if (!entry.room.is_awaited()) return {};
  const wire::Bytes prev{Response::kPrevValueFieldNumber, entry.Tell(outcome.prev)};
  const wire::Bytes current{Response::kCurrentFieldNumber, entry.Tell(outcome.result)};
  return wire::Encode(wire::Nested(meta::TxnOpResponse::kPutFieldNumber,
                                   wire::UnlessEmpty(Response::kKeyFieldNumber, key), prev, current));
}

std::string Get(const EntryContext& entry, std::string_view key) {
  using Response = meta::TxnGetResponse;
  return wire::Encode(wire::Nested(meta::TxnOpResponse::kGetFieldNumber,
                                   wire::UnlessEmpty(Response::kKeyFieldNumber, key),
                                   wire::Bytes{Response::kValueFieldNumber, entry.Tell(entry.state.FindRecord(key))}));
}

std::string Put(const EntryContext& entry, const meta::TxnPutRequest& request) {
  RequestedExpiry expiry;
  if (request.has_expire_at()) expiry.expire_at = request.expire_at();
  if (request.has_ttl_ms()) expiry.ttl_ms = request.ttl_ms();
  const Match match = MatchOr(request, Match::AtLeast(0));
  return PutResponse(entry, request.key(), UpdateRecord(entry, request.key(), match, request.value(), expiry));
}

std::string Delete(const EntryContext& entry, const meta::TxnDeleteRequest& request) {
  using Response = meta::TxnDeleteResponse;
  const UpsertResult outcome = DeleteRecord(entry, request.key(), MatchOr(request, Match::AtLeast(1)));
  const bool is_deleted = outcome.prev != nullptr && outcome.result == nullptr;
  return wire::Encode(wire::Nested(meta::TxnOpResponse::kDeleteFieldNumber,
                                   wire::UnlessEmpty(Response::kKeyFieldNumber, request.key()),
                                   wire::UnlessZero(Response::kSuccessFieldNumber, std::uint64_t{is_deleted}),
                                   wire::Bytes{Response::kPrevValueFieldNumber, entry.Tell(outcome.prev)}));
}

void DeleteByPrefix(const EntryContext& entry, const meta::TxnDeleteByPrefixRequest& request,
                    meta::TxnDeleteByPrefixResponse& response) {
  response.set_prefix(request.prefix());
  response.set_count(static_cast<std::uint32_t>(DeleteKeys(entry.state, request.prefix())));
}

void DeleteFirst(const EntryContext& entry, const meta::DeleteFirst& request, meta::DeleteFirstResponse& response) {
  response.set_prefix(request.prefix());
  response.set_count(static_cast<std::uint32_t>(DeleteKeys(entry.state, request.prefix(), request.limit())));
  response.set_more(entry.state.CountKeys(request.prefix(), 1) > 0);
}

void FetchIncrease(const EntryContext& entry, const meta::FetchIncreaseU64& request,
                   meta::FetchIncreaseU64Response& response) {
  const SharedRecord current = entry.state.FindRecord(request.key());
  const std::uint64_t before_seq = current == nullptr ? 0 : current->seq();
  const std::uint64_t before = current == nullptr ? 0 : ParseJsonU64(current->data());
  response.set_key(request.key());
  response.set_before_seq(before_seq);
  response.set_before(before);
  response.set_after_seq(before_seq);
  response.set_after(before);
  if (request.has_match_seq() && request.match_seq() != before_seq) return;
  const std::uint64_t after = AddClamped(std::max(before, request.max_value()), request.delta());
  // Written without an expiry of its own: an earlier one is lost, so that the record cannot be expired on arrival.
  UpdateRecord(entry, request.key(), Match::Any(), std::to_string(after), {});
  response.set_after_seq(entry.state.last_seq());
  response.set_after(after);
}

// An operation that does nothing answers with the present record as both the old and the new one.
std::string UnchangedResponse(const EntryContext& entry, std::string_view key) {
  const SharedRecord& current = entry.state.FindRecord(key);
  return PutResponse(entry, key, {current, current});
}

// Returns the id to which an operation may bind its key, or nullopt if `owner` is no owner or does not match.
std::optional<std::uint64_t> UsableId(const EntryContext& entry, const meta::KeyLookup& owner) {
  if (owner.key().empty()) return std::nullopt;
  const SharedRecord& record = entry.state.FindRecord(owner.key());
  return record != nullptr && MatchOr(owner, Match::Any()).Holds(record->seq()) ? record->ids().own : std::nullopt;
}

std::string EnableCascade(const EntryContext& entry, const meta::KeyLookup& owner) {
  if (owner.key().empty()) return UnchangedResponse(entry, owner.key());
  return PutResponse(entry, owner.key(), MakeOwner(entry, owner.key(), MatchOr(owner, Match::Any())));
}

std::string PutCascadeKey(const EntryContext& entry, const meta::PutCascadeKey& request) {
  const std::string& key = request.target().key();
  const auto id = key.empty() || key == request.owner().key() ? std::nullopt : UsableId(entry, request.owner());
  if (!id) return UnchangedResponse(entry, key);
  RequestedExpiry expiry;
  if (request.meta().has_expire_at()) expiry.expire_at = request.meta().expire_at();
  if (request.meta().has_ttl_ms()) expiry.ttl_ms = request.meta().ttl_ms();
  const Match match = MatchOr(request.target(), Match::Any());
  return PutResponse(entry, key, UpdateRecord(entry, key, match, request.value(), expiry, id));
}

std::string PutSequential(const EntryContext& entry, const meta::PutSequential& request) {
  const auto id = request.has_owner() ? UsableId(entry, request.owner()) : std::nullopt;
  if (request.has_owner() && !id) return PutResponse(entry, "", {});
  meta::FetchIncreaseU64 step;
  step.set_key(request.sequence_key());
  step.set_delta(1);
  meta::FetchIncreaseU64Response counter;
  FetchIncrease(entry, step, counter);
  const std::string key = request.prefix() + SequentialSuffix(counter.before());
  if (id && key == request.owner().key()) return UnchangedResponse(entry, key);
  RequestedExpiry expiry;
  if (request.has_expires_at_ms()) expiry.expire_at = request.expires_at_ms();
  if (request.has_ttl_ms()) expiry.ttl_ms = request.ttl_ms();
  return PutResponse(entry, key, UpdateRecord(entry, key, Match::Any(), request.value(), expiry, id));
}

}  // namespace

std::string RunOperation(const EntryContext& entry, const meta::TxnOp& operation) {
  meta::TxnOpResponse without_records;
  switch (operation.request_case()) {
    case meta::TxnOp::kPut: return Put(entry, operation.put());
    case meta::TxnOp::kDelete: return Delete(entry, operation.delete_());
    case meta::TxnOp::kPutSequential: return PutSequential(entry, operation.put_sequential());
    case meta::TxnOp::kPutCascadeKey: return PutCascadeKey(entry, operation.put_cascade_key());
    case meta::TxnOp::kEnableCascade: return EnableCascade(entry, operation.enable_cascade().owner());
    case meta::TxnOp::kGet:
    case meta::TxnOp::REQUEST_NOT_SET:  // reads as Get of the empty key
      return Get(entry, operation.get().key());
    case meta::TxnOp::kDeleteByPrefix:
      DeleteByPrefix(entry, operation.delete_by_prefix(), *without_records.mutable_delete_by_prefix());
      break;
    case meta::TxnOp::kFetchIncreaseU64:
      FetchIncrease(entry, operation.fetch_increase_u64(), *without_records.mutable_fetch_increase_u64());
      break;
    case meta::TxnOp::kDeleteFirst:
      DeleteFirst(entry, operation.delete_first(), *without_records.mutable_delete_first());
      break;
  }
  return Serialize(without_records);
}

std::uint64_t ParseJsonU64(std::string_view text) {
  // TrimSpace also removes these two characters, which are no white space in JSON.
  if (text.find_first_of("\v\f") != std::string_view::npos) return 0;
  const std::string_view digits = TrimSpace(text);
  return digits.starts_with('0') ? 0 : ParseNumber(digits).value_or(0);  // JSON has no leading zeros
}

std::uint64_t AddClamped(std::uint64_t base, std::int64_t delta) {
  if (delta >= 0) {
    const auto up = static_cast<std::uint64_t>(delta);
    return up <= UINT64_MAX - base ? base + up : UINT64_MAX;
  }
  const std::uint64_t down = std::uint64_t{0} - static_cast<std::uint64_t>(delta);
  return down <= base ? base - down : 0;
}

std::string SequentialSuffix(std::uint64_t number) {
  std::string digits = std::to_string(number);
  digits.insert(0, kSequentialDigits - digits.size(), '0');
  for (std::size_t place = kSequentialDigits - 3; place > 0; place -= 3) digits.insert(place, 1, '_');
  return digits;
}

}  // namespace metasrv::sm
