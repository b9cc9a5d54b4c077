#include "sim/model/model.h"

#include <algorithm>

#include "sim/model/cascades.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kNever = UINT64_MAX;

std::uint64_t AsMillis(std::uint64_t expire_at) {
  constexpr std::uint64_t kLargestSeconds = 100'000'000'000;
  return expire_at <= kLargestSeconds ? expire_at * 1000 : expire_at;
}

template <class T>
bool Compare(meta::TxnCondition::ConditionResult how, const T& left, const T& right) {
  switch (how) {
    case meta::TxnCondition::GT: return left > right;
    case meta::TxnCondition::GE: return left >= right;
    case meta::TxnCondition::LT: return left < right;
    case meta::TxnCondition::LE: return left <= right;
    case meta::TxnCondition::NE: return left != right;
    default: return left == right;
  }
}

std::string SequenceText(std::uint64_t number) {
  std::string digits = std::to_string(number);
  digits.insert(0, 21 - digits.size(), '0');
  std::string text;
  for (std::size_t i = 0; i < digits.size(); ++i) {
    if (i > 0 && i % 3 == 0) text += '_';
    text += digits[i];
  }
  return text;
}

// Anything but a JSON unsigned 64-bit integer counts as 0.
std::uint64_t Counter(std::string_view data) {
  constexpr std::string_view kSpace = " \t\r\n";
  const auto first = data.find_first_not_of(kSpace);
  if (first == std::string_view::npos) return 0;
  data = data.substr(first, data.find_last_not_of(kSpace) - first + 1);
  if (data.size() > 20 || (data.size() > 1 && data[0] == '0')) return 0;
  unsigned __int128 number = 0;
  for (char c : data) {
    if (c < '0' || c > '9') return 0;
    number = number * 10 + static_cast<unsigned>(c - '0');
  }
  return number > kNever ? 0 : static_cast<std::uint64_t>(number);
}

// One empty response stands for those whose records take more than the limit, and more than any one put needs.
google::protobuf::RepeatedPtrField<std::string> Encoded(const std::vector<meta::TxnOpResponse>& responses) {
  google::protobuf::RepeatedPtrField<std::string> encoded;
  std::uint64_t sum = 0;
  std::uint64_t largest = 0;
  for (const meta::TxnOpResponse& response : responses) {
    for (const meta::SeqV* record : {&response.get().value(), &response.delete_().prev_value(),
                                     &response.put().prev_value(), &response.put().current()}) {
      sum += record->data().size();
      largest = std::max<std::uint64_t>(largest, record->data().size());
      if (sum <= std::max(model_limits.reply_bytes_max, 2 * largest + model_limits.beside_put_bytes)) continue;
      encoded.Clear();
      encoded.Add();
      return encoded;
    }
    encoded.Add(response.SerializeAsString());
  }
  return encoded;
}

template <class Message>
std::optional<std::uint64_t> Optional(const Message& message, bool (Message::*has)() const,
                                      std::uint64_t (Message::*get)() const) {
  if (!(message.*has)()) return std::nullopt;
  return (message.*get)();
}

}  // namespace

std::uint64_t ModelExpiryMillis(const meta::SeqV& record) {
  return record.has_meta() && record.meta().has_expire_at() ? AsMillis(record.meta().expire_at()) : kNever;
}

bool ModelVisible(const meta::SeqV& record, std::uint64_t now_ms) { return ModelExpiryMillis(record) >= now_ms; }

bool SameRecord(const std::optional<meta::SeqV>& a, const std::optional<meta::SeqV>& b) {
  if (!a || !b) return a.has_value() == b.has_value();
  return a->seq() == b->seq() && a->data() == b->data() && a->has_meta() == b->has_meta() &&
         a->meta().has_expire_at() == b->meta().has_expire_at() && a->meta().expire_at() == b->meta().expire_at() &&
         a->meta().has_proposed_at_ms() == b->meta().has_proposed_at_ms() &&
         a->meta().proposed_at_ms() == b->meta().proposed_at_ms() && OwnIdOf(a) == OwnIdOf(b) &&
         OwnerIdOf(a) == OwnerIdOf(b);
}

Model::Model(ModelState state) : state_(std::move(state)) {
  for (const auto& [key, record] : state_.records) {
    if (ModelExpiryMillis(record) != kNever) expiring_.insert({ModelExpiryMillis(record), record.seq(), key});
  }
}

ModelStep Model::Apply(const pb::Command& command) {
  step_ = ModelStep();
  time_ms_ = command.time_ms();
  log_time_ms_ = std::max(log_time_ms_, time_ms_);
  if (time_ms_ != 0) Sweep();
  step_.swept = step_.changes.size();
  const std::string& request_id = command.request_id();
  if (const Known* known = FindKnown(request_id)) {
    step_.reply = known->reply;
    return std::move(step_);
  }
  step_.is_forgotten_repeat = known_.contains(request_id);
  Run(command);
  if (!request_id.empty()) {
    known_[request_id] = {log_time_ms_, named_count_++, named_bytes_, step_.reply};
    named_bytes_ += step_.reply.ByteSizeLong() + 256;
  }
  return std::move(step_);
}

const Model::Known* Model::FindKnown(const std::string& request_id) const {
  const auto found = known_.find(request_id);
  if (found == known_.end()) return nullptr;
  const Known& known = found->second;
  const std::uint64_t newer = named_count_ - known.number - 1;
  const bool fits = newer == 0 || named_bytes_ - known.bytes_before <= model_limits.request_bytes_max;
  const bool is_recent = log_time_ms_ - known.written_ms < model_limits.request_memory_ms;
  return is_recent && newer < model_limits.requests_max && fits ? &known : nullptr;
}

std::vector<std::string> Model::KnownIds() const {
  std::vector<std::string> ids;
  for (const auto& [id, known] : known_) {
    if (FindKnown(id) != nullptr) ids.push_back(id);
  }
  return ids;
}

void Model::Run(const pb::Command& command) {
  switch (command.cmd_case()) {
    case pb::Command::kUpsertKv: ApplyUpsert(command.upsert_kv()); break;
    case pb::Command::kTransaction: ApplyTransaction(command.transaction()); break;
    case pb::Command::kKvTransaction: ApplyKvTransaction(command.kv_transaction()); break;
    case pb::Command::kAddNode: ApplyNode(command.add_node()); break;
    case pb::Command::kRemoveNode: ApplyNode(command.remove_node()); break;
    case pb::Command::kSetFeature:
      if (command.set_feature().enable()) {
        state_.features.insert(command.set_feature().feature());
      } else {
        state_.features.erase(command.set_feature().feature());
      }
      break;
    case pb::Command::kSeqFloor: state_.last_seq = std::max<std::uint64_t>(state_.last_seq, command.seq_floor()); break;
    case pb::Command::CMD_NOT_SET: break;
  }
}

// A sweep only deletes, so taking the first row each time equals fixing the list and skipping what a cascade has taken.
void Model::Sweep() {
  while (!expiring_.empty() && std::get<0>(*expiring_.begin()) < time_ms_) {
    const std::string key = std::get<2>(*expiring_.begin());
    Write(key, std::nullopt);
  }
}

std::optional<meta::SeqV> Model::Find(const std::string& key) const {
  const auto found = state_.records.find(key);
  if (found == state_.records.end()) return std::nullopt;
  return found->second;
}

std::uint64_t Model::SeqOf(const std::string& key) const {
  const auto found = state_.records.find(key);
  return found == state_.records.end() ? 0 : found->second.seq();
}

std::optional<meta::SeqV> Model::Get(const std::string& key, std::uint64_t now_ms) const {
  auto record = Find(key);
  if (record && !ModelVisible(*record, now_ms)) record.reset();
  return record;
}

std::vector<meta::StreamItem> Model::List(std::string_view prefix, std::uint64_t now_ms) const {
  std::vector<meta::StreamItem> items;
  for (const auto& [key, record] : state_.records) {
    if (!key.starts_with(prefix) || !ModelVisible(record, now_ms)) continue;
    meta::StreamItem& item = items.emplace_back();
    item.set_key(key);
    *item.mutable_value() = record;
  }
  return items;
}

void Model::Set(const std::string& key, std::optional<meta::SeqV> record) {
  std::optional<meta::SeqV> before = Find(key);
  if (before && ModelExpiryMillis(*before) != kNever) expiring_.erase({ModelExpiryMillis(*before), before->seq(), key});
  if (record) {
    state_.records[key] = *record;
    if (ModelExpiryMillis(*record) != kNever) expiring_.insert({ModelExpiryMillis(*record), record->seq(), key});
  } else {
    state_.records.erase(key);
  }
  if (before || record) step_.changes.push_back({key, std::move(before), std::move(record)});
}

std::vector<std::string> Model::KeysUnder(const std::string& prefix, std::size_t limit) const {
  std::vector<std::string> keys;
  for (auto it = state_.records.lower_bound(prefix);
       it != state_.records.end() && it->first.starts_with(prefix) && keys.size() < limit; ++it) {
    keys.push_back(it->first);
  }
  return keys;
}

std::optional<std::uint64_t> Model::Expiry(std::optional<std::uint64_t> at, std::optional<std::uint64_t> ttl) const {
  if (!ttl) return at;
  return *ttl > kNever - time_ms_ ? kNever : time_ms_ + *ttl;
}

Model::Upserted Model::Store(const std::string& key, std::string data, std::optional<std::uint64_t> expire_at,
                             const NewIds& ids) {
  Upserted outcome{Find(key), std::nullopt};
  meta::SeqV record;
  record.set_seq(++state_.last_seq);
  record.set_data(std::move(data));
  if (expire_at) record.mutable_meta()->set_expire_at(*expire_at);
  record.mutable_meta()->set_proposed_at_ms(time_ms_);
  if (const auto id = ids.becomes_owner ? record.seq() : OwnIdOf(outcome.prev))
    record.mutable_meta()->set_cascade_id(*id);
  if (const auto id = ids.owner_id ? ids.owner_id : OwnerIdOf(outcome.prev))
    record.mutable_meta()->set_owner_cascade_id(*id);
  if (ModelExpiryMillis(record) >= time_ms_) outcome.result = record;
  Write(key, outcome.result);
  return outcome;
}

void Model::ApplyUpsert(const pb::UpsertKv& request) {
  Upserted outcome{Find(request.key()), Find(request.key())};
  const std::uint64_t seq = SeqOf(request.key());
  const pb::MatchSeq& match = request.seq();
  const bool matches = match.has_exact() ? seq == match.exact() : !match.has_ge() || seq >= match.ge();
  const pb::MetaSpec& spec = request.value_meta();
  const auto expire_at = Expiry(Optional(spec, &pb::MetaSpec::has_expire_at, &pb::MetaSpec::expire_at),
                                Optional(spec, &pb::MetaSpec::has_ttl_ms, &pb::MetaSpec::ttl_ms));
  if (matches && request.value().has_update()) {
    outcome = Store(request.key(), request.value().update(), expire_at);
  } else if (matches && request.value().has_as_is() && outcome.prev) {
    outcome = Store(request.key(), outcome.prev->data(), expire_at);
  } else if (matches && request.value().has_delete_() && outcome.prev) {
    Write(request.key(), std::nullopt);
    outcome.result.reset();
  }
  pb::UpsertReply* reply = step_.reply.mutable_kv();
  if (outcome.prev) *reply->mutable_prev() = *outcome.prev;
  if (outcome.result) *reply->mutable_result() = *outcome.result;
}

void Model::ApplyTransaction(const meta::TxnRequest& request) {
  pb::EncodedTxnReply* reply = step_.reply.mutable_transaction();
  const google::protobuf::RepeatedPtrField<meta::TxnOp>* chosen = nullptr;
  for (int i = 0; i < request.operations_size() && chosen == nullptr; ++i) {
    const meta::ConditionalOperation& branch = request.operations(i);
    if (branch.has_predicate() && !Holds(branch.predicate())) continue;
    chosen = &branch.operations();
    reply->set_success(true);
    reply->set_execution_path("operation:" + std::to_string(i));
  }
  if (chosen == nullptr) {
    const auto& conditions = request.condition();
    const bool then = std::all_of(conditions.begin(), conditions.end(), [&](const auto& c) { return Holds(c); });
    chosen = then ? &request.if_then() : &request.else_then();
    reply->set_success(then);
    reply->set_execution_path(then ? "then" : "else");
  }
  *reply->mutable_responses() = Encoded(RunAll(*chosen));
}

std::vector<meta::TxnOpResponse> Model::RunAll(const google::protobuf::RepeatedPtrField<meta::TxnOp>& operations) {
  std::vector<meta::TxnOpResponse> responses;
  responses.reserve(operations.size());
  for (const meta::TxnOp& operation : operations) responses.push_back(Run(operation));
  return responses;
}

void Model::ApplyKvTransaction(const pb::KvTxn& request) {
  pb::EncodedKvTxnReply* reply = step_.reply.mutable_kv_transaction();
  for (int i = 0; i < request.branches_size(); ++i) {
    if (!Holds(request.branches(i).predicate())) continue;
    reply->set_executed_branch(static_cast<std::uint32_t>(i));
    *reply->mutable_responses() = Encoded(RunAll(request.branches(i).operations()));
    return;
  }
}

void Model::ApplyNode(const meta::CmdAddNode& request) {
  pb::NodeReply* reply = step_.reply.mutable_node();
  const auto found = state_.nodes.find(request.node_id());
  if (found != state_.nodes.end()) *reply->mutable_prev() = found->second;
  if (found == state_.nodes.end() || request.overriding()) state_.nodes[request.node_id()] = request.node();
  *reply->mutable_result() = state_.nodes[request.node_id()];
}

void Model::ApplyNode(const meta::CmdRemoveNode& request) {
  pb::NodeReply* reply = step_.reply.mutable_node();
  const auto found = state_.nodes.find(request.node_id());
  if (found == state_.nodes.end()) return;
  *reply->mutable_prev() = found->second;
  state_.nodes.erase(found);
}

bool Model::Holds(const meta::BooleanExpression& expression) const {
  const int count = expression.sub_expressions_size() + expression.conditions_size();
  if (count == 0) return true;
  int held = 0;
  for (const auto& child : expression.sub_expressions()) held += Holds(child) ? 1 : 0;
  for (const auto& child : expression.conditions()) held += Holds(child) ? 1 : 0;
  return expression.operator_() == meta::BooleanExpression::OR ? held > 0 : held == count;
}

bool Model::Holds(const pb::Predicate& predicate) const {
  if (predicate.has_leaf()) return Holds(predicate.leaf());
  const auto& children = predicate.has_any() ? predicate.any().children() : predicate.all().children();
  if (children.empty()) return true;
  const auto held = std::count_if(children.begin(), children.end(), [&](const auto& child) { return Holds(child); });
  return predicate.has_any() ? held > 0 : held == children.size();
}

bool Model::Holds(const meta::TxnCondition& condition) const {
  switch (condition.target_case()) {
    case meta::TxnCondition::kSeq: return Compare(condition.expected(), SeqOf(condition.key()), condition.seq());
    case meta::TxnCondition::kValue: {
      const auto record = Find(condition.key());
      return record && Compare(condition.expected(), record->data(), condition.value());
    }
    case meta::TxnCondition::kKeysWithPrefix: {
      std::uint64_t count = 0;
      for (auto it = state_.records.lower_bound(condition.key()); it != state_.records.end(); ++it) {
        if (!it->first.starts_with(condition.key())) break;
        ++count;
      }
      return Compare(condition.expected(), count, condition.keys_with_prefix());
    }
    case meta::TxnCondition::TARGET_NOT_SET: return false;
  }
  return false;
}

meta::TxnOpResponse Model::Run(const meta::TxnOp& operation) {
  meta::TxnOpResponse response;
  switch (operation.request_case()) {
    case meta::TxnOp::kPut: {
      const meta::TxnPutRequest& put = operation.put();
      using Request = meta::TxnPutRequest;
      *response.mutable_put() =
          RunPut({put.key(), put.value(), Optional(put, &Request::has_expire_at, &Request::expire_at),
                  Optional(put, &Request::has_ttl_ms, &Request::ttl_ms),
                  Optional(put, &Request::has_match_seq, &Request::match_seq), std::nullopt});
      break;
    }
    case meta::TxnOp::kDelete: *response.mutable_delete_() = RunDelete(operation.delete_()); break;
    case meta::TxnOp::kDeleteByPrefix:
      *response.mutable_delete_by_prefix() = RunDeleteByPrefix(operation.delete_by_prefix().prefix());
      break;
    case meta::TxnOp::kDeleteFirst: *response.mutable_delete_first() = RunDeleteFirst(operation.delete_first()); break;
    case meta::TxnOp::kFetchIncreaseU64:
      *response.mutable_fetch_increase_u64() = RunFetchIncrease(operation.fetch_increase_u64());
      break;
    case meta::TxnOp::kPutSequential: *response.mutable_put() = RunPutSequential(operation.put_sequential()); break;
    case meta::TxnOp::kPutCascadeKey: *response.mutable_put() = RunPutCascadeKey(operation.put_cascade_key()); break;
    case meta::TxnOp::kEnableCascade:
      *response.mutable_put() = RunEnableCascade(operation.enable_cascade().owner());
      break;
    case meta::TxnOp::kGet:
    case meta::TxnOp::REQUEST_NOT_SET: {
      meta::TxnGetResponse* get = response.mutable_get();
      get->set_key(operation.get().key());
      if (const auto record = Find(get->key())) *get->mutable_value() = *record;
      break;
    }
  }
  return response;
}

meta::TxnPutResponse Model::RunPut(const Put& put) {
  meta::TxnPutResponse response;
  response.set_key(put.key);
  Upserted outcome{Find(put.key), Find(put.key)};
  if (!put.match_seq || *put.match_seq == SeqOf(put.key)) {
    outcome = Store(put.key, put.value, Expiry(put.expire_at, put.ttl_ms), {false, put.owner_id});
  }
  if (outcome.prev) *response.mutable_prev_value() = *outcome.prev;
  if (outcome.result) *response.mutable_current() = *outcome.result;
  return response;
}

meta::TxnDeleteResponse Model::RunDelete(const meta::TxnDeleteRequest& request) {
  meta::TxnDeleteResponse response;
  response.set_key(request.key());
  const auto before = Find(request.key());
  const bool matches = !request.has_match_seq() || request.match_seq() == SeqOf(request.key());
  if (before) *response.mutable_prev_value() = *before;
  response.set_success(before && matches);
  if (response.success()) Write(request.key(), std::nullopt);
  return response;
}

meta::TxnDeleteByPrefixResponse Model::RunDeleteByPrefix(const std::string& prefix) {
  const std::vector<std::string> doomed = KeysUnder(prefix);
  for (const std::string& key : doomed) Write(key, std::nullopt);
  meta::TxnDeleteByPrefixResponse response;
  response.set_prefix(prefix);
  response.set_count(static_cast<std::uint32_t>(doomed.size()));
  return response;
}

meta::DeleteFirstResponse Model::RunDeleteFirst(const meta::DeleteFirst& request) {
  const std::vector<std::string> doomed = KeysUnder(request.prefix(), request.limit());
  for (const std::string& key : doomed) Write(key, std::nullopt);
  meta::DeleteFirstResponse response;
  response.set_prefix(request.prefix());
  response.set_count(static_cast<std::uint32_t>(doomed.size()));
  response.set_more(!KeysUnder(request.prefix(), 1).empty());
  return response;
}

meta::FetchIncreaseU64Response Model::RunFetchIncrease(const meta::FetchIncreaseU64& request) {
  meta::FetchIncreaseU64Response response;
  const auto record = Find(request.key());
  const std::uint64_t before = record ? Counter(record->data()) : 0;
  response.set_key(request.key());
  response.set_before_seq(SeqOf(request.key()));
  response.set_before(before);
  response.set_after_seq(response.before_seq());
  response.set_after(before);
  if (request.has_match_seq() && request.match_seq() != response.before_seq()) return response;
  const __int128 sum = static_cast<__int128>(std::max(before, request.max_value())) + request.delta();
  const std::uint64_t after = sum < 0                               ? 0
                              : sum > static_cast<__int128>(kNever) ? kNever
                                                                    : static_cast<std::uint64_t>(sum);
  response.set_after(after);
  Store(request.key(), std::to_string(after), std::nullopt);
  response.set_after_seq(state_.last_seq);
  return response;
}

meta::TxnPutResponse Model::RunPutSequential(const meta::PutSequential& request) {
  // The owner is judged before the counter rises, because the counter may be the owner.
  const auto owner_id = request.has_owner() ? IdOfUsableOwner(request.owner()) : std::nullopt;
  if (request.has_owner() && !owner_id) return {};
  meta::FetchIncreaseU64 counter;
  counter.set_key(request.sequence_key());
  counter.set_delta(1);
  const std::string key = request.prefix() + SequenceText(RunFetchIncrease(counter).before());
  if (owner_id && key == request.owner().key()) return Unchanged(key);
  using Request = meta::PutSequential;
  return RunPut({key, request.value(), Optional(request, &Request::has_expires_at_ms, &Request::expires_at_ms),
                 Optional(request, &Request::has_ttl_ms, &Request::ttl_ms), std::nullopt, owner_id});
}

}  // namespace metasrv::sim
