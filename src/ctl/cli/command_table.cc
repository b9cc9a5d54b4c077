#include "ctl/cli/command_table.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "ctl/cli/source_flags.h"

namespace metasrv::ctl {

CommandTable::CommandTable(CLI::App& app, const client::Context& context) : app_(app), context_(context) {
  AddContextOption(app);
  access_.DeclareOn(app);
  app.add_option("--grpc-api-address,--endpoints", global_address_,
                 "gRPC addresses of nodes, with commas [env: METACTL_ENDPOINTS]");
}

void CommandTable::AddContextOption(CLI::App& app) {
  const char* const help =
      "File with the cluster's addresses and credentials, or a node's configuration [env: METACTL_CONTEXT]";
  context_options_.push_back(
      app.add_option("-c,--context")->description(help)->expected(1)->type_name("FILE")->check(NotEmpty));
}

CLI::Option* CommandTable::AddEndpoints(CLI::App& app, std::string& address) const {
  return app
      .add_option("--grpc-api-address,--endpoints", address,
                  "gRPC address of a node; of several with commas, the first that answers serves")
      ->default_str(context_.endpoints.empty() ? kGrpcDefault : context_.endpoints);
}

void CommandTable::AddFormat(CLI::App& app, bool& json) {
  const auto take = [&json](const std::string& format) { json = format == "json"; };
  app.add_option_function<std::string>("--output", take, "How the result is written")
      ->check(CLI::IsMember({"text", "json"}))
      ->default_str("text");
}

std::optional<Command> CommandTable::Chosen() {
  for (const auto& [subcommand, make] : makers_) {
    if (subcommand->parsed()) return make();
  }
  return std::nullopt;
}

std::optional<std::string> CommandTable::ContextFile() const {
  std::optional<std::string> file;
  for (const CLI::Option* option : context_options_) {
    if (!option->results().empty() && !option->results().back().empty()) file = option->results().back();
  }
  return file;
}

void CommandTable::FillKeys(SourceOptions& source) const {
  if (source.key_files.empty() && source.url == context_.archive) source.key_files = context_.key_files;
}

void CommandTable::FillAddress(std::string& address) {
  if (!address.empty()) return;
  has_used_default_address_ = !global_address_;
  address = global_address_.value_or(context_.endpoints.empty() ? kGrpcDefault : context_.endpoints);
}

// A CA in the context stands for https://.
void CommandTable::FillScheme(std::string& admin_addresses) const {
  if (context_.admin_access.value_or(context_.access).tls_ca.empty()) return;
  std::vector<std::string> addresses = absl::StrSplit(admin_addresses, absl::ByAnyChar(", "), absl::SkipEmpty());
  for (std::string& address : addresses) {
    if (!address.contains("://")) address.insert(0, "https://");
  }
  admin_addresses = absl::StrJoin(addresses, ",");
}

void CommandTable::FillVia(Via& via) {
  if (via.admin.empty() && via.grpc.empty() && !global_address_) via.admin = context_.admin_address;
  via.admin.empty() ? FillAddress(via.grpc) : FillScheme(via.admin);
}

}  // namespace metasrv::ctl
