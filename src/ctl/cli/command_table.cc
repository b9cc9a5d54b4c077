#include "ctl/cli/command_table.h"

#include <algorithm>

namespace metasrv::ctl {

std::string ValidateAddressList(const std::string& list) {
  return SplitAddresses(list).empty() ? "the value is empty; name a node as <host>:<port>" : "";
}

CommandTable::CommandTable(CLI::App& app, const client::Context& context) : app_(app), context_(context) {
  AddGlobalOptions(app);
}

void CommandTable::AcceptGlobalOptionsBelow(CLI::App& parent) {
  for (CLI::App* command : parent.get_subcommands([](CLI::App* app) { return !app->get_name().empty(); })) {
    command->option_defaults()->group("");  // CLI11 hides the options of this group
    AddGlobalOptions(*command);
    AcceptGlobalOptionsBelow(*command);
  }
}

void CommandTable::AddGlobalOptions(CLI::App& app) {
  const auto lacks = [&app](const char* name) { return app.get_option_no_throw(name) == nullptr; };
  if (lacks("--context")) AddContextOption(app);
  if (lacks("--user")) AddAccessOptions(app);
  if (lacks("--endpoints")) {
    address_options_.push_back(app.add_option("--grpc-api-address,--endpoints", global_address_,
                                              "gRPC addresses of nodes, with commas [env: METACTL_ENDPOINTS]")
                                   ->check(ValidateAddressList));
  }
  AllowEmpty(app.add_option("--log-level", log_level_, "Accepted and ignored: the tool writes no log"));
}

void CommandTable::AddAccessOptions(CLI::App& app) {
  access_.DeclareOn(app);
  access_.DeclareAdminOn(app);
  // AccessFlags refuses empty values of these, in upstream's words.
  for (const char* name : {"--admin-token-file", "--admin-tls-ca-cert", "--admin-tls-domain-name"})
    AllowEmpty(app.get_option(name));
}

void CommandTable::AddContextOption(CLI::App& app) {
  const char* const help =
      "File with the cluster's addresses and credentials, or a node's configuration [env: METACTL_CONTEXT]";
  context_options_.push_back(app.add_option("-c,--context")->description(help)->expected(1)->type_name("FILE"));
}

CLI::Option* CommandTable::AddEndpoints(CLI::App& app, std::string& address) {
  CLI::Option* const option = app.add_option("--grpc-api-address,--endpoints", address,
                                             "gRPC addresses of nodes, with commas [env: METACTL_ENDPOINTS]");
  address_options_.push_back(option);
  return option->check(ValidateAddressList)
      ->default_str(context_.endpoints.empty() ? kGrpcDefault : context_.endpoints);
}

void CommandTable::AddViaOptions(CLI::App& app, const char* default_admin_address) {
  CLI::Option* const endpoints = AddEndpoints(app, endpoints_);
  CLI::Option* const admin =
      app.add_option("--admin-api-address", admin_addresses_,
                     "HTTP addresses of nodes instead, with commas; each begins with https:// when the port has TLS");
  address_options_.push_back(admin->check(ValidateAddressList)->excludes(endpoints));
  if (default_admin_address == nullptr) return;
  if (context_.endpoints.empty()) {
    endpoints->default_str("");
    admin->default_str(default_admin_address);
  }
  app.callback([this, default_admin_address] { default_admin_address_ = default_admin_address; });
}

void CommandTable::AddFormat(CLI::App& app, bool& json) {
  const auto take = [&json](const std::string& format) { json = format == "json"; };
  app.add_flag_callback(
      "--json", [&json] { json = true; }, "Short for --output json");
  app.add_option_function<std::string>("-o,--output", take, "How the result is written")
      ->check(CLI::IsMember({"text", "json"}))
      ->default_str("text")
      ->excludes("--json");
}

std::optional<Command> CommandTable::ParsedCommand() {
  for (const auto& [subcommand, make] : command_builders_) {
    if (subcommand->parsed()) return make();
  }
  return std::nullopt;
}

std::optional<std::string> CommandTable::ContextFile() const {
  std::optional<std::string> file;
  for (const CLI::Option* option : context_options_) {
    if (option->results().empty()) continue;
    if (std::string named = usage::EmptyValues::Unmarked(option->results().back()); !named.empty())
      file = std::move(named);
  }
  return file;
}

bool CommandTable::names_address() const {
  return std::ranges::any_of(address_options_, [](const CLI::Option* option) { return option->count() > 0; });
}

void CommandTable::FillSource(SourceOptions& source) const {
  if (source.url.empty() || source.url != context_.archive) return;
  if (source.key_files.empty()) source.key_files = context_.key_files;
  if (context_.is_archive_from_file) source.context_file = context_.file;
}

void CommandTable::FillAddress(std::string& address) {
  if (!address.empty()) return;
  has_used_default_address_ = !global_address_;
  address = global_address_.value_or(context_.endpoints.empty() ? kGrpcDefault : context_.endpoints);
}

// Prepends "https://" to an address without a scheme if the context has a CA certificate.
std::string CommandTable::WithScheme(const std::string& admin_address) const {
  const bool has_tls = !context_.admin_access.value_or(context_.access).tls_ca.empty();
  return (has_tls && !admin_address.contains("://") ? "https://" : "") + admin_address;
}

Via CommandTable::ChosenVia() {
  Via via;
  if (names_address()) {
    via.others = GrpcAddresses(context_.endpoints);
  } else if (!context_.admin_address.empty()) {
    admin_addresses_ = context_.admin_address;
  } else if (context_.endpoints.empty() && default_admin_address_ != nullptr) {
    admin_addresses_ = default_admin_address_;
  }
  for (const std::string& address : SplitAddresses(admin_addresses_))
    via.endpoints.push_back({.admin = WithScheme(address)});
  if (!via.endpoints.empty()) return via;
  FillAddress(endpoints_);
  for (const std::string& address : SplitAddresses(endpoints_)) via.endpoints.push_back({.grpc = address});
  return via;
}

}  // namespace metasrv::ctl
