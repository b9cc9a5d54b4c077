#include "node/vote_claim.h"

#include <utility>

#include "node/own_requests.h"

namespace metasrv::node {
namespace {

constexpr Duration kPause = Duration::Seconds(1);

}  // namespace

VoteClaim::VoteClaim(Context& context, const Pump& pump, Forwarder& forwarder)
    : context_(context), pump_(pump), forwarder_(forwarder), timer_(context.env.loop) {}

void VoteClaim::Start() {
  if (!context_.options.join.empty() && !context_.options.learner) LookLater();
}

void VoteClaim::LookLater() {
  timer_.Set(context_.Now() + kPause, context_.lifetime.Guard([this] { Look(); }));
}

void VoteClaim::Look() {
  const Raft& raft = pump_.raft();
  if (!raft.membership().IsLearner(context_.id()) || !raft.LeaderIsFresh()) return LookLater();
  context_.Info("this node is still a learner: it asks the leader for its vote");
  pb::ForwardRequest request = JoinSelf(context_.options, raft);
  request.set_registers(true);  // so that it does not undo a removal
  forwarder_.Route(std::move(request), Forwarder::Reach::kAnywhere, [this](const Outcome&) { LookLater(); });
}

}  // namespace metasrv::node
