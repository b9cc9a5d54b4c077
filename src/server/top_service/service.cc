#include "server/top_service/service.h"

#include <memory>
#include <utility>

#include "common/check.h"
#include "peer.pb.h"
#include "server/api/reply.h"
#include "server/top_service/wire.h"

namespace metasrv::server::top {
namespace {

constexpr const char* kPeerCall = "/metasrv.pb.PeerService/Call";
constexpr Duration kMemberTimeout = Duration::Seconds(1);

pb::PeerFrame FrameOf(std::string data) {
  pb::PeerFrame frame;
  frame.set_data(std::move(data));
  return frame;
}

// Collects the summaries for one call of AskMembers.
struct Round {
  SummariesDone done;
  std::size_t expected = 0;
  std::vector<MemberSummary> members = {};

  void Add(NodeId id, std::expected<Summary, std::string> summary) {
    members.push_back({id, std::move(summary)});
    if (members.size() == expected) done(std::move(members));
  }
};

}  // namespace

void Service::AddTo(net::Methods& methods) {
  const auto method = methods.all().find(kPeerCall);
  CHECK(method != methods.all().end());
  method->second.answer = [this, request = FrameOf(SummaryRequest()).SerializeAsString(),
                           other = std::move(method->second.answer)](const CallRef& call, std::string_view bytes) {
    if (bytes != request) return other(call, bytes);
    SendMessage(*call, FrameOf(SummaryReply(node_.cluster(), node_.id(), OwnSummary())));
    call->End();
  };
}

void Service::Start() {
  const Instant now = clock_.Now();
  tracker_.Tick(now);
  timer_.Set(now + Duration::Seconds(1), [this] { Start(); });
}

void Service::AskMembers(SummariesDone done) const {
  const node::NodeStatus status = node_.status();
  NodeSet others = status.raft.membership.nodes;
  std::erase(others, node_.id());
  const auto round = std::make_shared<Round>(std::move(done), others.size() + 1);
  for (const NodeId id : others) {
    const auto record = status.nodes.find(id);
    if (record == status.nodes.end()) {
      round->Add(id, std::unexpected("its address is not known"));
      continue;
    }
    const Endpoint address{record->second.addr(), static_cast<std::uint16_t>(record->second.port())};
    transport_.Call(address, SummaryRequest(), kMemberTimeout,
                    [round, id, cluster = node_.cluster()](io::CallEnd end, const std::string& text) {
                      if (end == io::CallEnd::kAnswered) return round->Add(id, ParseSummaryReply(cluster, id, text));
                      round->Add(id, std::unexpected(text.empty() ? "no answer" : text));
                    });
  }
  round->Add(node_.id(), OwnSummary());
}

}  // namespace metasrv::server::top
