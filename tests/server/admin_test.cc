// The admin routes that act on the node.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <thread>
#include <utility>

#include "server/admin/routes.h"
#include "tests/server/test_server.h"

namespace metasrv::server {
namespace {

using HttpQuery = std::map<std::string, std::string>;

TestReply Get(TestServer& server, std::string target, const HttpQuery& query = {}) {
  char separator = '?';
  for (const auto& [name, value] : query) (target += std::exchange(separator, '&')).append(name).append("=" + value);
  return server.Get(target);
}

TestReply Transfer(TestServer& node, const HttpQuery& query = {}) {
  return Get(node, "/v1/ctrl/trigger_transfer_leader", query);
}

TEST(TransferLeader, OnASingleVoterAnswersItselfAndWritesGoOn) {
  TestServer node(TestServer::Kind::kSingle);
  const TestReply reply = Transfer(node);
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.body, R"({"from":1,"to":1,"voter_ids":[1]})");
  EXPECT_EQ(reply.content_type, "application/json; charset=utf-8");
  EXPECT_EQ(Transfer(node, {{"to", "1"}}).body, reply.body);
  pb::Command command;
  command.mutable_set_feature()->set_feature("dummy");
  EXPECT_EQ(node.Write(command), pb::FORWARD_OK);
}

TEST(TransferLeader, RefusesATargetThatIsNoVoterAndNamesTheVoters) {
  TestServer node(TestServer::Kind::kSingle);
  const TestReply stranger = Transfer(node, {{"to", "7"}});
  EXPECT_EQ(stranger.status, 400);
  EXPECT_EQ(stranger.body,
            "node 7 can not lead: it is not a voter, or about to be removed; choose one of voter_ids=[1]");
}

TEST(TransferLeader, ATargetThatIsNoNumberCountsAsNone) {
  TestServer node(TestServer::Kind::kSingle);
  for (const char* bad : {"abc", "", "1x", "-1", "99999999999999999999"}) {
    const TestReply reply = Transfer(node, {{"to", bad}});
    EXPECT_EQ(reply.status, 200) << bad;
    EXPECT_EQ(reply.body, R"({"from":1,"to":1,"voter_ids":[1]})") << bad;
  }
}

TEST(TransferLeader, OfANodeThatKnowsNoClusterIsNotFound) {
  TestServer node(TestServer::Kind::kAlone);
  const TestReply reply = Transfer(node);
  EXPECT_EQ(reply.status, 404);
  EXPECT_EQ(reply.body,
            "This node is not leader, can not transfer leadership;\nid=1\ncurrent_leader=None\nvoter_ids=[]");
}

TEST(SetFeature, NeedsAKnownFeatureAndABoolean) {
  TestServer node(TestServer::Kind::kSingle);
  for (const HttpQuery& query : {HttpQuery{},
                                 {{"feature", "dummy"}},
                                 {{"enable", "true"}},
                                 {{"feature", "nonsense"}, {"enable", "true"}},
                                 {{"feature", "dummy"}, {"enable", "yes"}}}) {
    const TestReply reply = Get(node, "/v1/features/set", query);
    EXPECT_EQ(reply.status, 400);
    EXPECT_EQ(reply.body, "'feature' and 'enable' query parameters are required");
  }
  const TestReply on = Get(node, "/v1/features/set", {{"feature", "dummy"}, {"enable", "true"}});
  EXPECT_EQ(on.body, R"({"features":["dummy","dummy_feature2","cascade_key","delete_first"],"enabled":["dummy"]})");
  EXPECT_EQ(Get(node, "/v1/features/list").body, on.body);
}

TEST(SetFeature, OfAnOperationNeedsAllMembersToHaveIt) {
  TestServer node(TestServer::Kind::kSingle);
  const HttpQuery enable = {{"feature", "delete_first"}, {"enable", "true"}};
  EXPECT_EQ(Get(node, "/v1/features/set", enable).status, 200);
  pb::ForwardRequest request;
  request.mutable_join()->set_node_id(2);
  request.mutable_join()->set_host("nowhere");
  request.mutable_join()->set_port(1);
  node.WithNode([&](node::Node& leader) { leader.Forward(request, [](const pb::ForwardReply&) {}); });
  while (node.Status().raft.membership.nodes.size() < 2) std::this_thread::yield();
  const TestReply reply = Get(node, "/v1/features/set", enable);
  EXPECT_EQ(reply.status, 409);
  EXPECT_TRUE(reply.body.starts_with("node 2 at nowhere:1 does not say whether it has the operation `delete_first`"))
      << reply.body;
  EXPECT_EQ(Get(node, "/v1/features/set", {{"feature", "delete_first"}, {"enable", "false"}}).status, 200);
}

TEST(ClusterState, OfOldListsMembersByRoleAndTheLeader) {
  TestServer node(TestServer::Kind::kSingle);
  const std::string record = R"({"name":"1","endpoint":{"addr":"raft-host","port":28004},)"
                             R"("grpc_api_advertise_address":"grpc-host:9191"})";
  EXPECT_EQ(Get(node, "/v1/cluster/state").body,
            R"({"voters":[)" + record + R"(],"non_voters":[],"leader":)" + record + "}");
}

TEST(Overview, HasTheArchiveFieldsFromWhichFindingsAreMade) {
  TestServer node(TestServer::Kind::kSingle, [](ServerOptions& options) {
    options.archive.emplace();
    options.node.site.archive_url = "file:///archive";
  });
  const std::string overview = node.Get("/v1/cluster/overview").body;
  EXPECT_TRUE(overview.contains(R"("began_empty":false)")) << overview;
}

TEST(ConfirmMove, IsRefusedByANodeThatDoesNotWaitForIt) {
  TestServer node(TestServer::Kind::kSingle);
  EXPECT_EQ(Get(node, "/v1/ctrl/confirm_move").status, 409);
  EXPECT_FALSE(Get(node, "/v1/cluster/status").body.contains("waiting"));
}

TEST(Readiness, PassesOnANodeThatServesReads) {
  TestServer node(TestServer::Kind::kSingle);
  const TestReply reply = Get(node, "/v1/ready");
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.body, R"({"status":"pass"})");
}

TEST(Readiness, NamesEveryCheckThatFails) {
  TestServer node(TestServer::Kind::kAlone);
  const TestReply reply = Get(node, "/v1/ready");
  EXPECT_EQ(reply.status, 503);
  EXPECT_EQ(reply.body,
            R"({"status":"fail","failed":{"started":"the process is waiting for a leader, to join or to register",)"
            R"("read":"this node knows no leader"}})");
}

TEST(Readiness, FailsWhileTheProcessStops) {
  EXPECT_EQ(AnswerWithoutNode(Phase::kStopping, {.method = "GET", .path = "/v1/ready"}).body,
            R"({"status":"fail","failed":{"running":"the process is stopping"}})");
}

TEST(Debugging, TheHomePageLinksToAProfile) {
  TestServer node(TestServer::Kind::kAlone);
  const TestReply reply = Get(node, "/debug/home");
  EXPECT_EQ(reply.content_type, "text/html; charset=utf-8");
  EXPECT_NE(reply.body.find("/debug/pprof/profile?seconds=5"), std::string::npos);
}

}  // namespace
}  // namespace metasrv::server
