#include "ctl/offline/history/owner_finder.h"

#include <utility>

#include "sm/read.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kBytesPerOwner = 128;

}  // namespace

void OwnerFinder::Want(const meta::SeqV* record) {
  const auto id = CascadeIds::Of(record).owner;
  if (id && wanted_.insert(*id).second) bytes_ += kBytesPerOwner;
}

void OwnerFinder::AddEnded(std::uint64_t id, PastOwner owner) {
  const std::size_t bytes = kBytesPerOwner + owner.key.size();
  if (found_.try_emplace(id, std::move(owner)).second) bytes_ += bytes;
}

PastOwners OwnerFinder::Finish(const sm::Reader& last_state) && {
  std::erase_if(found_, [this](const auto& owner) { return !IsWanted(owner.first); });
  sm::PrefixScan scan(last_state, "", WallMillis());
  while (found_.size() < wanted_.size()) {
    const auto item = scan.Next();
    if (!item) break;
    const auto id = CascadeIds::Of(&item->value()).own;
    if (id && IsWanted(*id)) found_.try_emplace(*id, PastOwner{item->key()});
  }
  return std::move(found_);
}

}  // namespace metasrv::ctl
