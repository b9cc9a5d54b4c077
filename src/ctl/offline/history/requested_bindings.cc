#include "ctl/offline/history/requested_bindings.h"

#include <string_view>
#include <tuple>
#include <vector>

#include "sm/operation_traits.h"

namespace metasrv::ctl {

void RequestedBindings::Add(const pb::Command& command) {
  std::ignore = sm::AnyOperation(command, [this](const meta::TxnOp& operation) {
    if (operation.has_put_cascade_key()) {
      const meta::PutCascadeKey& put = operation.put_cascade_key();
      targets_[put.owner().key()].emplace(put.target().key(), false);
    } else if (operation.put_sequential().has_owner()) {
      targets_[operation.put_sequential().owner().key()].emplace(operation.put_sequential().prefix(), true);
    }
    return false;
  });
}

void RequestedBindings::VisitTargets(const KeyFilter& deleted, const Visitor& visit) const {
  std::set<std::string_view> ended;
  for (std::vector<KeyFilter> stack = {deleted}; !stack.empty();) {
    const KeyFilter keys = std::move(stack.back());
    stack.pop_back();
    for (auto owner = targets_.lower_bound(keys.text); owner != targets_.end() && keys.Matches(owner->first); ++owner) {
      if (!ended.insert(owner->first).second) continue;
      for (const auto& [text, is_prefix] : owner->second) {
        if (is_prefix || !deleted.Matches(text)) visit({text, is_prefix}, {owner->first});
        stack.push_back({text, is_prefix});
      }
    }
  }
}

}  // namespace metasrv::ctl
