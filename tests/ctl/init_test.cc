#include <absl/strings/substitute.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "ctl/init/cluster_folder.h"
#include "ctl/init/command.h"
#include "ctl/init/securing.h"
#include "ctl/init/toml_editor.h"
#include "io/files.h"
#include "io/real/posix/os_clock.h"
#include "io/sim/disk/inline_workers.h"
#include "io/sim/disk/sim_file_system.h"

namespace metasrv::ctl {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

// Returns a configuration file as in upstream's guides, which number the nodes from 0 and set `single` on the first.
std::string UpstreamConfig(int id, const std::string& top = "", const std::string& tables = "") {
  return absl::Substitute(R"($2# Written by the operator.
admin_api_address = "127.0.0.1:28101"
grpc_api_address = "10.0.0.1$0:9292"
grpc_api_advertise_host = "m$0.example.com"

[raft_config]
id = $0
raft_dir = "/srv/meta"
raft_listen_host = "0.0.0.0"
raft_advertise_host = "m$0"
raft_api_port = 28103
heartbeat_interval = 700
$1
$3)",
                          id, id == 0 ? "single = true" : R"(join = ["m0:28103"])", top, tables);
}

class Init : public ::testing::Test {
 protected:
  void Put(const std::string& path, const std::string& content) {
    ASSERT_TRUE(io::CreateDirectories(files_, io::ParentOf(path)));
    ASSERT_TRUE(io::ReplaceFile(files_, path, content));
  }
  std::string File(const std::string& name) { return folder_.Read(name).value_or("absent"); }

  // Returns what the command prints, or its error.
  std::string Run(InitCommand command) {
    command.directory = folder_.root();
    out_.str("");
    const CommandResult result = Execute(command, terminal_);
    return result ? out_.str() : "Error: " + result.error();
  }
  std::string Add(std::vector<std::string> hosts) { return Run({.hosts = std::move(hosts)}); }
  std::string Remove(const std::string& host) { return Run({.hosts = {}, .remove = host}); }
  std::string Adopt(const std::vector<std::string>& configs, InitCommand command = {}) {
    for (const std::string& config : configs) {
      command.adopt.push_back("/members/" + std::to_string(command.adopt.size()) + "/databend-meta.toml");
      Put(command.adopt.back(), config);
    }
    return Run(command);
  }
  std::string AdoptUpstream(InitCommand command = {}) {
    return Adopt({UpstreamConfig(0), UpstreamConfig(1), UpstreamConfig(2)}, std::move(command));
  }

  config::Config SettingsIn(const std::string& name) {
    return ReadNodeConfig(files_, folder_.PathOf(name + "/databend-meta.toml")).value().settings;
  }
  std::map<std::uint64_t, std::string> Members() {
    std::map<std::uint64_t, std::string> members;
    const auto configs = folder_.ReadMembers().value();
    for (const NodeConfig& node : configs) members[node.id()] = node.name;
    return members;
  }

  io::SimFileSystem files_{1};
  io::InlineWorkers workers_;
  io::OsClock clock_;
  std::stringstream out_;
  Terminal terminal_{files_, workers_, clock_, {}, out_, out_, out_};
  ClusterFolder folder_{files_, "/cluster"};
};

std::vector<std::string> UsersOf(const config::Config& config) {
  std::vector<std::string> users;
  for (const config::Credential& login : config.grpc_auth.credentials) users.push_back(login.username);
  return users;
}

TEST_F(Init, EachRunSaysWhatItDoesAndListsAllMembers) {
  EXPECT_THAT(Add({"a", "b"}), StartsWith("Created the files of the new, empty cluster databend in /cluster:\n"
                                          "  node 1 at a:28004\n  node 2 at b:28004\n"));
  EXPECT_THAT(Add({"B", "c"}), StartsWith("Extended the cluster databend in /cluster. Its members are now:\n"
                                          "  node 1 at a:28004\n  node 2 at b:28004\n  node 3 at c:28004 (new)\n"));
  EXPECT_THAT(Add({"c"}), StartsWith("Nothing was changed"));
  EXPECT_THAT(File("context.toml"), HasSubstr(R"(["a:9191", "b:9191", "c:9191"])"));
  EXPECT_THAT(File("query.toml"), HasSubstr(R"(["a:9191", "b:9191", "c:9191"])"));
}

TEST_F(Init, AMistypedHostIsTakenOutOfEveryFile) {
  Add({"a", "b", "typo"});
  EXPECT_THAT(Remove("typo"), HasSubstr("rotate"));
  for (const char* name : {"context.toml", "query.toml", "nodes/a/databend-meta.toml", "nodes/b/databend-meta.toml"})
    EXPECT_THAT(File(name), Not(HasSubstr("typo"))) << name;
  EXPECT_THAT(Remove("typo"), HasSubstr("is no member"));
  Remove("b");
  EXPECT_TRUE(SettingsIn("nodes/a").raft.single && SettingsIn("nodes/a").raft.join.empty());
  EXPECT_THAT(Remove("a"), HasSubstr("the only member"));
}

TEST_F(Init, AnIdIsNeverUsedTwice) {
  Add({"a", "b", "c"});
  Remove("c");
  Add({"d"});
  ASSERT_TRUE(folder_.RemoveTree("nodes/d"));
  Add({"c"});
  EXPECT_EQ((std::map<std::uint64_t, std::string>{{1, "a"}, {2, "b"}, {5, "c"}}), Members());
}

TEST_F(Init, WhatTheNodeWouldRefuseIsRefusedBeforeAnyWrite) {
  EXPECT_THAT(Add({"Meta-1", "meta-1"}), HasSubstr("named twice"));
  EXPECT_THAT(Add({"fd00::3", "fd00:0:0::3"}), HasSubstr("named twice"));
  EXPECT_THAT(Add({"10.0.0.256"}), HasSubstr("is no host"));
  EXPECT_THAT(Run({.hosts = {"a"}, .backup_url = "s3://b/p?regoin=x"}), HasSubstr("unknown parameter 'regoin'"));
  EXPECT_THAT(Run({.hosts = {"a"}, .backup_url = "s3://key:hidden@b/p"}), Not(HasSubstr("hidden")));
  EXPECT_THAT(Run({.hosts = {"a"}, .backup_url = "/a", .s3_credentials = "/keys"}), HasSubstr("begins with s3://"));
  EXPECT_THAT(Adopt({UpstreamConfig(1), UpstreamConfig(1)}), HasSubstr("both have the id 1"));
  EXPECT_THAT(Adopt({"[raft_config]\nid = 1\n"}), HasSubstr("has no `raft_advertise_host`"));
  EXPECT_THAT(Adopt({"[raft_config]\nid = \"1\"\n"}), HasSubstr("invalid type for key"));
  EXPECT_THAT(Adopt({UpstreamConfig(0, "grpc_api_password_file = \"/etc/databend/pw\"\n")}),
              HasSubstr("cannot read /members/0/pw"));
  EXPECT_FALSE(io::Exists(files_, folder_.root()).value());
}

TEST_F(Init, AdoptionKeepsEachFileAndMakesAContextForTheOpenCluster) {
  EXPECT_THAT(AdoptUpstream(), HasSubstr("  node 0 at m0:28103\n  node 1 at m1:28103\n  node 2 at m2:28103\n"));
  EXPECT_EQ(UpstreamConfig(1), File("nodes/m1/databend-meta.toml"));
  EXPECT_EQ(UpstreamConfig(1), File("rounds/0/nodes/m1/databend-meta.toml"));
  EXPECT_THAT(File("context.toml"),
              HasSubstr(R"(["m0.example.com:9292", "m1.example.com:9292", "m2.example.com:9292"])"));
  EXPECT_THAT(File("context.toml"), Not(HasSubstr("tls_ca")));
  EXPECT_THAT(File("rounds/1/context.toml"), HasSubstr("\"admin.secret\""));
  EXPECT_THAT(File("query.toml"), HasSubstr(File("nodes/m2/security/query.secret").substr(0, 64)));
}

TEST_F(Init, TheSecuringRoundsAcceptThenUseThenRequireCredentialsAndKeepOtherSettings) {
  Put("/keys", "[default]\n");
  AdoptUpstream({.hosts = {}, .backup_url = "s3://bucket/p?region=eu-west-1", .s3_credentials = "/keys"});
  const config::Config first = SettingsIn("rounds/1/nodes/m0");
  EXPECT_TRUE(first.api_tls_optional && first.raft.raft_tls_optional && !first.grpc_auth.strict);
  EXPECT_FALSE(first.raft.raft_secret_file || first.raft.single);
  EXPECT_THAT(UsersOf(first), ElementsAre("admin", "query", "root", "monitor"));
  const config::Config second = SettingsIn("rounds/2/nodes/m0");
  EXPECT_TRUE(second.api_tls_optional && !second.raft.raft_tls_optional && second.raft.raft_secret_file);
  const config::Config third = SettingsIn("rounds/3/nodes/m0");
  EXPECT_TRUE(!third.api_tls_optional && third.grpc_auth.strict && third.raft.raft_secret_strict == true);
  EXPECT_THAT(UsersOf(third), ElementsAre("admin", "query", "monitor"));
  EXPECT_EQ("/srv/meta", third.raft.raft_dir);
  EXPECT_EQ(700U, third.raft.heartbeat_interval);
  EXPECT_THAT(File("rounds/3/nodes/m0/databend-meta.toml"), StartsWith("# Written by the operator.\n"));
  EXPECT_EQ("s3://bucket/p?region=eu-west-1&credentials_file=/etc/databend/security/s3-credentials", third.backup.url);
  EXPECT_EQ("[default]\n", File("nodes/m0/security/s3-credentials"));
  EXPECT_THAT(File("rounds/1/context.toml"), HasSubstr("&credentials_file=s3-credentials\""));
}

TEST_F(Init, SecuringContinuesFromEveryStageAndChangesNothingInANewCluster) {
  AdoptUpstream();
  const SecuringStages stages = PlanSecuring(folder_.ReadMembers().value(), "/archive");
  for (std::size_t done = 1; done < stages.size(); ++done) {
    const SecuringStages again = PlanSecuring(stages[done], "/archive");
    for (std::size_t round = 1; round < stages.size(); ++round)
      EXPECT_EQ(stages[std::max(done, round)][0].text, again[round][0].text) << done << " " << round;
  }
  ASSERT_TRUE(io::RemoveTree(files_, folder_.root()));
  Add({"a", "b"});
  const auto made = folder_.ReadMembers().value();
  EXPECT_EQ(made[0].text, PlanSecuring(made, "")[3][0].text);
}

TEST_F(Init, ANewNodeGetsTheMembersSettingsAndLoginsAndItsOwnAddresses) {
  const std::string logins =
      "[grpc_auth]\nstrict = true\ncredentials = [{username = \"ops\", password_file = \"/etc/databend/ops.pw\"}]\n";
  Put("/members/0/ops.pw", "secret\n");
  Put("/members/1/ops.pw", "secret\n");
  Adopt({UpstreamConfig(0, "", logins), UpstreamConfig(1, "", logins)});
  EXPECT_THAT(UsersOf(SettingsIn("rounds/3/nodes/m0")), ElementsAre("ops", "monitor"));
  EXPECT_THAT(File("context.toml"), HasSubstr("\"login-ops.secret\""));
  EXPECT_EQ("secret\n", File("login-ops.secret"));

  EXPECT_THAT(Add({"m7"}), HasSubstr("node 2 at m7:28103 (new)"));
  const config::Config added = SettingsIn("nodes/m7");
  EXPECT_THAT(UsersOf(added), ElementsAre("ops"));
  EXPECT_EQ("secret\n", File("nodes/m7/ops.pw"));
  EXPECT_EQ("0.0.0.0:9292", added.grpc_api_address);
  EXPECT_EQ("127.0.0.1:28101", added.admin_api_address);
  EXPECT_EQ("/srv/meta", added.raft.raft_dir);
  EXPECT_THAT(added.raft.join, ElementsAre("m0:28103", "m1:28103", "m7:28103"));
  EXPECT_FALSE(added.raft.single);
  EXPECT_TRUE(added.raft.bootstrap_if_empty);

  Put("/cluster/nodes/m1/ops.pw", "changed\n");
  EXPECT_THAT(Add({"m8"}), HasSubstr("m0 and m1 have different logins"));
}

TEST_F(Init, ARepeatedAdoptionKeepsTheCaAndEveryArchiveKeyAndRefusesAnotherCluster) {
  const std::string archive = "[backup]\nurl = \"/archive\"\nkey_file = \"/etc/databend/key\"\n";
  Put("/members/0/key", "old");
  Adopt({UpstreamConfig(0, "", archive)});
  const std::string authority = File("ca.key");
  Put("/members/0/key", "new");
  Adopt({UpstreamConfig(0, "", archive)});
  EXPECT_EQ(authority, File("ca.key"));
  EXPECT_EQ("old new", File("backup.key") + " " + File("backup-2.key"));
  EXPECT_THAT(File("context.toml"), HasSubstr(R"(["backup.key", "backup-2.key"])"));
  EXPECT_THAT(Adopt({UpstreamConfig(0, "", archive)}, {.hosts = {}, .backup_url = "/other"}), HasSubstr("one archive"));
  EXPECT_THAT(Adopt({UpstreamConfig(5)}), HasSubstr("holds another cluster"));
}

TEST_F(Init, TheClientFilesFollowAReplacedLoginAndNeverTakeThatOfTheOtherRole) {
  const auto adopt_with = [this](const std::vector<std::string>& users) {
    std::string logins;
    for (const std::string& user : users)
      logins += absl::Substitute("[[grpc_auth.credentials]]\nusername = \"$0\"\npassword = \"of-$0\"\n", user);
    return Adopt({UpstreamConfig(0, "", logins)});
  };
  adopt_with({"query", "admin"});
  adopt_with({"query2", "admin"});
  EXPECT_THAT(File("query.toml"), ::testing::AllOf(HasSubstr("\"query2\""), HasSubstr("\"of-query2\"")));
  adopt_with({"query2", "admin2"});
  EXPECT_THAT(File("context.toml"), HasSubstr("\"admin2\""));
  EXPECT_THAT(adopt_with({"query3", "admin3"}), HasSubstr("set `user` there to your own"));
  adopt_with({"admin2"});
  EXPECT_THAT(File("query.toml"), ::testing::AllOf(StartsWith("# Fill in"), Not(HasSubstr("of-admin2"))));
}

TEST_F(Init, AdoptionCorrectsAFolderThatWasWrittenAsForANewCluster) {
  Add({"m0", "m1", "m2"});
  AdoptUpstream();
  EXPECT_EQ((std::map<std::uint64_t, std::string>{{0, "m0"}, {1, "m1"}, {2, "m2"}}), Members());
  EXPECT_EQ("/srv/meta", SettingsIn("nodes/m2").raft.raft_dir);
}

TEST_F(Init, AdoptionListsTheFilesThatTheOperatorMustProvide) {
  const std::string printed = Adopt(
      {UpstreamConfig(0, "grpc_tls_server_cert = \"/etc/ssl/m.crt\"\ngrpc_tls_server_key = \"/etc/ssl/m.key\"\n")});
  EXPECT_THAT(printed, HasSubstr("needs them from you: /etc/ssl/m.crt, /etc/ssl/m.key\n"));
  EXPECT_THAT(printed, HasSubstr("/cluster/api-ca.crt"));
  EXPECT_FALSE(SettingsIn("rounds/1/nodes/m0").api_tls_optional);
  EXPECT_EQ("/etc/ssl/m.crt", SettingsIn("rounds/3/nodes/m0").admin_tls_server_cert);
}

TEST_F(Init, TheContextGetsAnAdminTokenThatAllMembersAccept) {
  const auto token = [](char letter) {
    return absl::Substitute("[[admin_auth.tokens]]\nname = \"$0\"\ntoken = \"$1\"\n", letter, std::string(32, letter));
  };
  Adopt({UpstreamConfig(0, "", token('a') + token('b')), UpstreamConfig(1, "", token('b')), UpstreamConfig(2)});
  EXPECT_EQ(std::string(32, 'b') + "\n", File("admin.token"));
  for (const char* name : {"context.toml", "rounds/3/context.toml"})
    EXPECT_THAT(File(name), HasSubstr("admin_token_file = \"admin.token\"")) << name;
}

TEST_F(Init, TheContextKeepsALoginWhosePasswordEachMachineHasInAFileOfItsOwn) {
  Add({"m0", "m1"});
  const auto config = [](int id) {
    const char* const login = "[[grpc_auth.credentials]]\nusername = \"admin\"\npassword_file = \"/srv/$0/password\"\n";
    return UpstreamConfig(id, "", absl::Substitute(absl::string_view(login), id));
  };
  Adopt({config(0), config(1)});
  EXPECT_THAT(File("context.toml"), ::testing::AllOf(HasSubstr("\"admin\""), HasSubstr("\"admin.secret\"")));
}

TEST_F(Init, AdoptionNamesTheSettingsThatTheRoundsWouldChange) {
  EXPECT_THAT(Adopt({UpstreamConfig(0)}), HasSubstr("grpc_auth.credentials, grpc_auth.strict, grpc_tls_server_cert"));
  const std::string secured = File("rounds/3/nodes/m0/databend-meta.toml");
  EXPECT_THAT(DifferingKeys("# A comment.\n" + secured, secured), testing::IsEmpty());
  EXPECT_THAT(DifferingKeys("api_tls_optional = true\n" + secured, secured), ElementsAre("api_tls_optional"));
}

TEST_F(Init, ANewSecretReplacesThatFileForEveryMemberAndNoKey) {
  Add({"a", "b"});
  const std::string old_secret = File("raft.secret");
  const std::string old_key = File("backup.key");
  EXPECT_THAT(Run({.hosts = {}, .new_secret = "raft.secret"}), StartsWith("Made a new raft.secret. Copy it"));
  EXPECT_NE(old_secret, File("raft.secret"));
  EXPECT_EQ(File("raft.secret"), File("nodes/a/security/raft.secret"));
  EXPECT_EQ(File("raft.secret"), File("nodes/b/security/raft.secret"));
  EXPECT_THAT(Run({.hosts = {}, .new_secret = "rafd.secret"}), HasSubstr("No member's configuration names it"));
  EXPECT_THAT(Run({.hosts = {}, .new_secret = "backup.key"}), HasSubstr("ends in .secret"));
  EXPECT_EQ(old_key, File("backup.key"));
}

TEST_F(Init, ANewCaIsTrustedBeforeItIssuesCertificatesAndThenReplacesTheOldOne) {
  Add({"a"});
  const std::string old_authority = File("ca.crt");
  const std::string old_certificate = File("nodes/a/security/node.crt");
  Run({.hosts = {}, .new_ca = true});
  EXPECT_EQ(File("new-ca.crt") + old_authority, File("nodes/a/security/ca.crt"));
  EXPECT_EQ(old_certificate, File("nodes/a/security/node.crt"));
  Put("/cluster/ca.crt", "\xEF\xBB\xBF" + File("new-ca.crt"));
  EXPECT_THAT(Run({.hosts = {}, .renew = true}), StartsWith("Renewed"));
  EXPECT_EQ(File("new-ca.crt"), File("nodes/a/security/ca.crt"));
  Put("/cluster/ca.crt", old_authority);
  EXPECT_THAT(Run({.hosts = {}, .renew = true}), HasSubstr("ca.key is not the key of the first CA"));
}

TEST_F(Init, RaftDirPrintsOnlyAnAbsolutePath) {
  Put("/node.toml", UpstreamConfig(1));
  ASSERT_TRUE(Execute(RaftDirCommand{"/node.toml"}, terminal_));
  EXPECT_EQ("/srv/meta\n", out_.str());
  Put("/node.toml", "");
  EXPECT_THAT(Execute(RaftDirCommand{"/node.toml"}, terminal_).error(), HasSubstr("relative path"));
}

}  // namespace
}  // namespace metasrv::ctl
