#include "ctl/cli/everyday_flags.h"

#include "ctl/cli/source_flags.h"
#include "usage/decimal.h"

namespace metasrv::ctl {
namespace {

void AddYes(CLI::App* app, bool& yes) { app->add_flag("-y,--yes", yes, "Carry the plan out without asking"); }

void DeclareInit(CommandTable& table) {
  auto* init = table.Add("init", "Write the files of a secured cluster, or adopt a running one", InitCommand{});
  InitCommand& command = init->command;
  CLI::App& app = *init->app;
  auto* hosts = app.add_option("HOST", command.hosts, "Name or IP address of each node; a later run adds hosts");
  app.add_option("--dir", command.directory, "Directory for all files")->capture_default_str();
  auto* name = app.add_option("--name", command.name, "Name of the cluster [default: databend]");
  auto* url = app.add_option("--backup-url", command.backup_url, kArchiveUrl)->check(TextOnly);
  app.add_option("--s3-credentials", command.s3_credentials,
                 "AWS credentials file to give to the nodes and the context")
      ->type_name("FILE")
      ->needs(url);
  auto* adopt = app.add_option("--adopt", command.adopt, "Configuration file of each member of a running cluster")
                    ->type_name("FILE")
                    ->excludes(hosts, name);
  auto* remove = app.add_option("--remove", command.remove, "Take this host out of the directory")
                     ->type_name("HOST")
                     ->excludes(hosts, name, url, adopt);
  auto* renew = app.add_flag("--renew", command.renew, "Replace the certificates of all hosts")
                    ->excludes(hosts, name, url, adopt, remove);
  auto* new_ca = app.add_flag("--new-ca", command.new_ca, "Make a new CA, and trust it beside the old one")
                     ->excludes(hosts, name, url, adopt, remove, renew);
  app.add_option("--new-secret", command.new_secret, "Replace a password or the raft secret, such as raft.secret")
      ->type_name("NAME")
      ->excludes(hosts, name, url, adopt, remove, renew, new_ca);
  CommandTable::AddOutput(init);
}

void DeclareRaftDir(CommandTable& table) {
  auto* show = table.Add("raft-dir", "Print the data directory that a node's configuration names", RaftDirCommand{});
  show->app->add_option("FILE", show->command.config_file, "The node's configuration")->capture_default_str();
  CommandTable::AddOutput(show);
}

void DeclareMembers(CommandTable& table) {
  CLI::App* group = table.AddGroup("member", "List members, check a stop, remove a member, or force a quorum");
  table.AddVia(table.Add("list", "Print each member's role, health, lag and version", ListMembersCommand{}, group));
  auto* stop =
      table.Add("can-stop", "Succeed only if the others keep serving without this member", CanStopCommand{}, group);
  stop->app->add_option("MEMBER", stop->command.member, "Id or host of the member")->required();
  table.AddVia(stop);
  auto* remove = table.Add("remove", "Remove a member, running or not", RemoveMemberCommand{}, group);
  remove->app->add_option("MEMBER", remove->command.member, "Id or host of the member")->required();
  AddYes(remove->app, remove->command.yes);
  table.AddVia(remove);
  auto* force = table.Add("force-quorum", "Make one survivor the only voter, after a majority is lost for good",
                          ForceQuorumCommand{}, group);
  force->app->add_option("MEMBER", force->command.member, "Id or host of the survivor")->required();
  force->app->add_flag("--discard-archived", force->command.discard_archived,
                       "Give up the archived writes that the survivor lacks");
  AddYes(force->app, force->command.yes);
  table.AddVia(force);
  auto* wait = table.Add("wait-ready", "Wait until every endpoint and every member is ready", WaitReadyCommand{});
  wait->app->add_option("--timeout", wait->command.timeout, "Give up after this time")->capture_default_str();
  wait->app
      ->add_option("--restored", wait->command.restored,
                   "Fail unless the cluster is the one that `restore --members` prepared here")
      ->type_name("DIRECTORY");
  table.AddVia(wait);
}

void AddIfSeq(CLI::App* app, std::optional<std::uint64_t>& seq) {
  app->add_option("--if-seq", seq, "Only if the key has this sequence number; 0: only if it is absent")
      ->transform(usage::Decimal());
}

void DeclareKeys(CommandTable& table) {
  CLI::App* group = table.AddGroup("kv", "Get, put, list, delete and watch keys");
  auto* get =
      table.Add("get", "Print the value of a key: decoded on a terminal, otherwise its bytes", KvGetCommand{}, group);
  table.AllowEmpty(get->app->add_option("KEY", get->command.key, "Key to read"))->required()->check(TextOnly);
  auto* raw = get->app->add_flag("--raw", get->command.raw, "Write the stored bytes, also to a terminal");
  table.AddGrpcAddress(get);
  raw->excludes("--output", "--json");
  auto* at = get->app->add_option("--at", get->command.at, PointHelp("Read the past"));
  for (CLI::Option* option : AddTimeline(get->app, get->command.source)) option->needs(at);
  get->app->remove_option(get->app->get_option("--show-secrets"));  // `--raw` has that job here
  auto* put = table.Add("put", "Write a key", KvPutCommand{}, group);
  table.AllowEmpty(put->app->add_option("KEY", put->command.key, "Key to write"))->required()->check(TextOnly);
  table.AllowEmpty(put->app->add_option("VALUE", put->command.value, "Its value; without one, standard input"));
  put->app->add_option("--ttl", put->command.ttl, "Let the key expire after this time, as in 30s");
  AddIfSeq(put->app, put->command.if_seq);
  table.AddGrpcAddress(put);
  auto* list = table.Add("list", "Print the keys that begin with a prefix, and their values", KvListCommand{}, group);
  table
      .AllowEmpty(list->app->add_option("PREFIX", list->command.prefix, "Beginning of the keys; without one, all keys"))
      ->check(TextOnly);
  list->app->add_option("--limit", list->command.limit, "Print at most so many")->transform(usage::Decimal());
  list->app->add_flag("--keys-only", list->command.keys_only, "Print no values");
  table.AddGrpcAddress(list);
  auto* remove = table.Add("delete", "Delete a key, or all keys with a prefix", KvDeleteCommand{}, group);
  table.AllowEmpty(remove->app->add_option("KEY", remove->command.key, "Key to delete"))->required()->check(TextOnly);
  AddIfSeq(remove->app, remove->command.if_seq);
  remove->app->add_flag("--prefix", remove->command.is_prefix, "Delete all keys that begin with KEY")
      ->excludes("--if-seq");
  AddYes(remove->app, remove->command.yes);
  table.AddGrpcAddress(remove);
  auto* watch = table.Add("watch", "Print the changes of the keys that begin with a prefix", KvWatchCommand{}, group);
  table
      .AllowEmpty(
          watch->app->add_option("PREFIX", watch->command.prefix, "Beginning of the keys; without one, all keys"))
      ->check(TextOnly);
  watch->app->add_flag("--initial", watch->command.initial, "First print the keys that exist");
  table.AddGrpcAddress(watch);
}

}  // namespace

void DeclareEverydayCommands(CommandTable& table) {
  DeclareInit(table);
  DeclareRaftDir(table);
  DeclareMembers(table);
  DeclareKeys(table);
}

}  // namespace metasrv::ctl
