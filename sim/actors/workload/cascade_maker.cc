// The part of CommandMaker that makes owners and targets, and reads them and their links.
#include <utility>

#include "sim/actors/workload/command_maker.h"
#include "sim/actors/workload/tokens.h"
#include "sim/model/cascades.h"

namespace metasrv::sim {
namespace {

// A tree has at most this many targets, unless it is a mass write.
constexpr std::uint64_t kTreeTargetsMax = 10;

std::string TreeTarget(std::uint64_t number) { return std::string(kTargets) + std::to_string(number); }

void AddEnable(const std::string& owner, CommandMaker::Operations& operations) {
  operations.Add()->mutable_enable_cascade()->mutable_owner()->set_key(owner);
}

void AddBind(const std::string& target, const std::string& owner, std::uint64_t token,
             CommandMaker::Operations& operations) {
  meta::PutCascadeKey& bind = *operations.Add()->mutable_put_cascade_key();
  bind.mutable_target()->set_key(target);
  bind.mutable_owner()->set_key(owner);
  bind.set_value(TokenValue(token));
}

}  // namespace

std::string CommandMaker::CascadeKey(Prng& prng) const {
  return prng.Below(4) == 0 ? TreeTarget(prng.Below(kTreeTargetsMax)) : AnyKey(prng);
}

std::string CommandMaker::KeyToRead(Prng& prng) const {
  if (!UsesCascades(options_)) return AnyKey(prng);
  const std::string key = CascadeKey(prng);
  const auto owner_id = SeenOf(key).owner_id;
  return owner_id && prng.Below(3) == 0 ? LinksOf(*owner_id) + key : key;
}

std::string CommandMaker::CascadePrefix(Prng& prng) const {
  if (const auto id = SeenOf(Key(prng)).own_id; id && prng.Below(2) == 0) return LinksOf(*id);
  constexpr std::array<std::string_view, 3> kPrefixes = {kLinks, "__fd_", kTargets};
  return std::string(kPrefixes[prng.Below(kPrefixes.size())]);
}

void CommandMaker::FillOwner(Prng& prng, const std::string& key, meta::KeyLookup& owner) const {
  owner.set_key(key);
  if (SeenOf(key).seq != 0 && prng.Below(4) == 0) owner.set_match_seq(SeenOf(key).seq);
}

void CommandMaker::FillBind(const Draft& write, const std::string& owner, meta::PutCascadeKey& bind) const {
  Prng& prng = write.prng;
  const std::string key = CascadeKey(prng);
  meta::KeyLookup& target = *bind.mutable_target();
  target.set_key(key == owner ? key + "/t" : key);
  if (prng.Below(4) == 0) target.set_match_seq(SeenOf(target.key()).seq);
  FillOwner(prng, owner, *bind.mutable_owner());
  bind.set_value(Value(write));
  if (prng.Below(3) != 0) return;
  meta::MetaSpec& spec = *bind.mutable_meta();
  const Expiry expiry = prng.Below(4) == 0 ? Expiry() : DrawExpiry(write);
  if (expiry.at) spec.set_expire_at(*expiry.at);
  if (expiry.ttl_ms) spec.set_ttl_ms(*expiry.ttl_ms);
}

void CommandMaker::FillCascadeOperation(const Draft& write, const std::string& owner, meta::TxnOp& operation) const {
  switch (write.prng.Below(5)) {
    case 0: return FillOwner(write.prng, owner, *operation.mutable_enable_cascade()->mutable_owner());
    case 1:
      FillSequential(write, *operation.mutable_put_sequential());
      return FillOwner(write.prng, owner, *operation.mutable_put_sequential()->mutable_owner());
    default: return FillBind(write, owner, *operation.mutable_put_cascade_key());
  }
}

// Returns the key of the new owner. One in three has an expiry.
std::string CommandMaker::AddOwner(const Draft& write, Operations& operations) const {
  meta::TxnPutRequest& put = *operations.Add()->mutable_put();
  put.set_key(Key(write.prng));
  put.set_value(TokenValue(write.token));
  const Expiry expiry = write.prng.Below(3) == 0 ? DrawExpiry(write) : Expiry();
  if (expiry.at) put.set_expire_at(*expiry.at);
  if (expiry.ttl_ms) put.set_ttl_ms(*expiry.ttl_ms);
  AddEnable(put.key(), operations);
  return put.key();
}

// Adds a new owner, and about `size` operations that give it a fan, a chain or a tree of targets. Some of them end with
// a cycle.
void CommandMaker::AddTree(const Draft& write, std::uint64_t size, Operations& operations) const {
  Prng& prng = write.prng;
  std::vector<std::string> owners = {AddOwner(write, operations)};
  constexpr std::array<std::uint32_t, 3> kNestedPpm = {0, 300'000, 1'000'000};
  const std::uint32_t nested_ppm = kNestedPpm[prng.Below(kNestedPpm.size())];
  const bool is_chain = nested_ppm == kNestedPpm.back();
  for (std::uint64_t number = 0; number + owners.size() <= size; ++number) {
    AddBind(TreeTarget(number), is_chain ? owners.back() : owners[prng.Below(owners.size())], write.token, operations);
    if (prng.Chance(nested_ppm)) AddEnable(owners.emplace_back(TreeTarget(number)), operations);
  }
  if (owners.size() > 1 && prng.Below(3) == 0) AddBind(owners.front(), owners.back(), write.token, operations);
}

void CommandMaker::AddCascadeOperations(const Draft& write, Operations& operations) const {
  Prng& prng = write.prng;
  std::string owner = prng.Below(8) == 0 ? std::string(kCounters) + "q" : CascadeKey(prng);
  switch (prng.Below(8)) {
    case 0: return operations.Add()->mutable_delete_()->set_key(owner);
    case 1: return operations.Add()->mutable_delete_by_prefix()->set_prefix(prng.Below(2) == 0 ? owner : Prefix(prng));
    case 2:
    case 3: return AddTree(write, prng.Between(1, kTreeTargetsMax), operations);
    case 4:
    case 5: owner = AddOwner(write, operations); break;
    default: AddEnable(owner, operations); break;
  }
  for (std::uint64_t count = prng.Between(1, 3); count > 0; --count)
    FillCascadeOperation(write, owner, *operations.Add());
}

// Later operations see the cascades that earlier ones have built or ended.
void CommandMaker::FillCascades(const Draft& write, pb::Command& command) const {
  Prng& prng = write.prng;
  Operations operations;
  SetToken(write.token, *operations.Add());
  for (std::uint64_t count = prng.Between(1, 2); count > 0; --count) AddCascadeOperations(write, operations);
  for (std::uint64_t count = prng.Below(3); count > 0; --count) FillOperation(write, *operations.Add());
  if (prng.Below(3) != 0) {
    *command.mutable_transaction()->mutable_if_then() = std::move(operations);
    return;
  }
  pb::KvTxnBranch& branch = *command.mutable_kv_transaction()->add_branches();
  branch.mutable_predicate()->mutable_all();
  *branch.mutable_operations() = std::move(operations);
}

}  // namespace metasrv::sim
