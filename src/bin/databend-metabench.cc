// databend-metabench: the load generator. Everything it does is in src/bench.
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "bench/meta_workload.h"
#include "bench/run.h"
#include "client/address.h"
#include "client/terminal.h"
#include "io/posix/exhaustion.h"
#include "io/posix/standard_files.h"
#include "io/posix/tls_policy.h"

// The loader calls this before the constructors of the libraries, which allocate too.
[[gnu::used, gnu::section(".preinit_array")]] static constexpr auto kBeforeLibraries = &metasrv::io::ExitWhenExhausted;

int main(int argc, char** argv) {
  metasrv::io::ReserveClosedStandardFiles();
  metasrv::io::EnforceTlsPolicy({});
  metasrv::client::PreferSystemResolver();
  std::ios::sync_with_stdio(false);
  metasrv::client::EscapeTerminalOutput();
  metasrv::client::EscapePipedErrors();
  const char* address = std::getenv("METASRV_GRPC_API_ADDRESS");
  return metasrv::bench::Run("databend-metabench", std::vector<std::string>(argv + 1, argv + argc),
                             address == nullptr ? std::nullopt : std::optional<std::string>(address),
                             metasrv::bench::MetaProtocol(), std::cout, std::cerr);
}
