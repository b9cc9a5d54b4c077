// databend-metactl: the control tool. Everything it does is in src/ctl; this joins it with the real stores.

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "client/address.h"
#include "client/connection.h"
#include "config/site.h"
#include "ctl/cli/real_backends.h"
#include "ctl/cli/run.h"
#include "io/real/host/memory_limit.h"
#include "io/real/host/terminal_output.h"
#include "io/real/host/this_process.h"
#include "io/real/posix/exhaustion.h"
#include "io/real/posix/standard_files.h"
#include "io/real/posix/tls_policy.h"

// Read by jemalloc. RLIMIT_AS counts the address space that it would retain, or reserve for further arenas.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "narenas:2,retain:false";
}

namespace {

// The variables of the operator's shell are not those of the service.
std::expected<metasrv::client::Context, std::string> ReadNodeContext(const std::string& path) {
  const auto config = metasrv::config::LoadConfig({.flags = {}, .config_file = path, .help = {}}, {});
  if (!config) return std::unexpected(config.error());
  return ContextOf(*config);
}

metasrv::ctl::Environment ProcessEnvironment() {
  return {.variables = metasrv::io::ReadEnvironment(), .read_node = ReadNodeContext};
}

}  // namespace

// The loader calls this before the constructors of the libraries, which allocate too.
[[gnu::used, gnu::section(".preinit_array")]] static constexpr auto kBeforeLibraries = &metasrv::io::ExitWhenExhausted;

int main(int argc, char** argv) {
  metasrv::io::ReserveClosedStandardFiles();
  metasrv::io::EnforceTlsPolicy({});
  metasrv::client::PreferSystemResolver();
  metasrv::client::SilenceGrpcLog();
  std::ios::sync_with_stdio(false);
  std::ostream* const unescaped_err = metasrv::io::EscapeTerminalOutput();
  metasrv::io::EscapePipedErrors();
  const metasrv::ctl::Backends backends = metasrv::ctl::RealBackends();
  const metasrv::stores::Backend& system = backends.scratch;
  const metasrv::ctl::Environment environment = ProcessEnvironment();
  const char* const time_zone = std::getenv("TZ");  // an empty one means UTC
  metasrv::ctl::Terminal terminal{system.files,
                                  system.workers,
                                  system.clock,
                                  metasrv::io::ReadSystemMemory(),
                                  std::cin,
                                  std::cout,
                                  std::cerr,
                                  unescaped_err != nullptr,
                                  unescaped_err,
                                  metasrv::io::IsOutputTerminal(),
                                  time_zone == nullptr ? std::nullopt : std::optional<std::string>(time_zone)};
  terminal.temp_dir = environment.Find("TMPDIR").value_or(terminal.temp_dir);
  terminal.in_is_terminal = metasrv::io::IsInputTerminal();
  terminal.take_out_file = metasrv::io::TakeStandardOutputFile;
  return metasrv::ctl::Run(std::vector<std::string>(argv + 1, argv + argc), environment, backends, terminal);
}
