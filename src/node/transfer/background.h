#pragma once

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "node/context.h"

namespace metasrv::node {

// Runs `work` on the node's background thread, in order with earlier calls, and then gives its result to `then` on the
// loop, unless the node has stopped. `work` may outlive the caller and must own what it uses.
template <class Work, class Then>
void RunInBackground(Context& context, Work work, Then then) {
  const auto result = std::make_shared<std::optional<std::invoke_result_t<Work&>>>();
  context.RunOn(
      context.env.background, [result, work = std::move(work)]() mutable { result->emplace(work()); },
      [result, then = std::move(then)]() mutable { then(*std::move(*result)); });
}

}  // namespace metasrv::node
