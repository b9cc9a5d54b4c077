// The part of Model that binds keys to owners, and deletes them with their owners.

#include "sim/model/cascades.h"
#include "sim/model/model.h"

namespace metasrv::sim {

void Model::Write(const std::string& key, const std::optional<meta::SeqV>& record) {
  const std::optional<meta::SeqV> prev = Find(key);
  Set(key, record);
  const auto old_owner = OwnerIdOf(prev);
  const auto new_owner = OwnerIdOf(record);
  if (old_owner && old_owner != new_owner) Set(LinksOf(*old_owner) + key, std::nullopt);
  if (new_owner && old_owner != new_owner) {
    meta::SeqV link;
    link.set_seq(++state_.last_seq);
    link.mutable_meta()->set_proposed_at_ms(time_ms_);
    Set(LinksOf(*new_owner) + key, link);
  }
  if (const auto id = OwnIdOf(prev); id && !record) EndCascade(*id);
}

void Model::EndCascade(std::uint64_t first_id) {
  std::vector<std::uint64_t> stack = {first_id};
  std::set<std::uint64_t> handled;
  while (!stack.empty()) {
    const std::uint64_t id = stack.back();
    stack.pop_back();
    if (!handled.insert(id).second) continue;
    const std::string prefix = LinksOf(id);
    for (const std::string& link : KeysUnder(prefix)) {
      const std::string key = link.substr(prefix.size());
      if (const auto target = Find(key); !key.empty() && OwnerIdOf(target) == id) {
        Set(key, std::nullopt);
        if (const auto nested = OwnIdOf(target)) stack.push_back(*nested);
      }
      Set(link, std::nullopt);
    }
  }
}

std::optional<std::uint64_t> Model::IdOfUsableOwner(const meta::KeyLookup& owner) const {
  if (owner.key().empty() || (owner.has_match_seq() && owner.match_seq() != SeqOf(owner.key()))) return std::nullopt;
  return OwnIdOf(Find(owner.key()));
}

meta::TxnPutResponse Model::Unchanged(const std::string& key) const {
  meta::TxnPutResponse response;
  response.set_key(key);
  if (const auto record = Find(key)) *response.mutable_prev_value() = *response.mutable_current() = *record;
  return response;
}

meta::TxnPutResponse Model::RunEnableCascade(const meta::KeyLookup& owner) {
  meta::TxnPutResponse response = Unchanged(owner.key());
  const auto record = Find(owner.key());
  if (owner.key().empty() || !record || OwnIdOf(record)) return response;
  if (owner.has_match_seq() && owner.match_seq() != record->seq()) return response;
  const auto expire_at = record->meta().has_expire_at() ? std::optional(record->meta().expire_at()) : std::nullopt;
  const Upserted outcome = Store(owner.key(), record->data(), expire_at, {true, std::nullopt});
  response.clear_current();
  if (outcome.result) *response.mutable_current() = *outcome.result;
  return response;
}

meta::TxnPutResponse Model::RunPutCascadeKey(const meta::PutCascadeKey& request) {
  const meta::KeyLookup& target = request.target();
  const auto owner_id = IdOfUsableOwner(request.owner());
  if (!owner_id || target.key().empty() || target.key() == request.owner().key()) return Unchanged(target.key());
  Put put{target.key(), request.value(), std::nullopt, std::nullopt, std::nullopt, owner_id};
  if (request.meta().has_expire_at()) put.expire_at = request.meta().expire_at();
  if (request.meta().has_ttl_ms()) put.ttl_ms = request.meta().ttl_ms();
  if (target.has_match_seq()) put.match_seq = target.match_seq();
  return RunPut(put);
}

}  // namespace metasrv::sim
