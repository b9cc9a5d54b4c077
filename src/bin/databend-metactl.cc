// databend-metactl: the control tool. Everything it does is in src/ctl; this joins it with the real stores.
#include <malloc.h>
#include <sys/resource.h>

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "bin/real_directory.h"
#include "bin/standard_files.h"
#include "client/terminal.h"
#include "ctl/run.h"

int main(int argc, char** argv) {
  metasrv::ReserveClosedStandardFiles();
  // glibc reserves 64 MiB of address space for each thread that allocates, which RLIMIT_AS counts.
  if (rlimit limit{}; getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) mallopt(M_ARENA_MAX, 1);
  std::ios::sync_with_stdio(false);
  std::ostream* const unescaped_err = metasrv::client::EscapeTerminalOutput();
  const char* address = std::getenv("METASRV_GRPC_API_ADDRESS");
  return metasrv::ctl::Run(std::vector<std::string>(argv + 1, argv + argc),
                           address == nullptr ? std::nullopt : std::optional<std::string>(address),
                           metasrv::OpenRealDirectory,
                           {std::cin, std::cout, std::cerr, unescaped_err != nullptr, unescaped_err});
}
