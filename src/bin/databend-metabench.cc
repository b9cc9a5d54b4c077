// databend-metabench: the load generator. Everything it does is in src/loadgen.
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "client/address.h"
#include "io/real/host/terminal_output.h"
#include "io/real/posix/exhaustion.h"
#include "io/real/posix/standard_files.h"
#include "io/real/posix/tls_policy.h"
#include "loadgen/meta_workload.h"
#include "loadgen/run.h"

// The loader calls this before the constructors of the libraries, which allocate too.
[[gnu::used, gnu::section(".preinit_array")]] static constexpr auto kBeforeLibraries = &metasrv::io::ExitWhenExhausted;

int main(int argc, char** argv) {
  metasrv::io::ReserveClosedStandardFiles();
  metasrv::io::EnforceTlsPolicy({});
  metasrv::client::PreferSystemResolver();
  std::ios::sync_with_stdio(false);
  metasrv::io::EscapeTerminalOutput();
  metasrv::io::EscapePipedErrors();
  const char* address = std::getenv("METASRV_GRPC_API_ADDRESS");
  return metasrv::loadgen::Run("databend-metabench", std::vector<std::string>(argv + 1, argv + argc),
                               address == nullptr ? std::nullopt : std::optional<std::string>(address),
                               metasrv::loadgen::MetaProtocol(), std::cout, std::cerr);
}
