// databend-metactl: the control tool. Everything it does is in src/ctl; this joins it with the real stores.

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "client/address.h"
#include "client/terminal.h"
#include "ctl/offline/data_directory.h"
#include "ctl/run.h"
#include "io/posix/standard_files.h"
#include "process/real_archive.h"
#include "process/real_backend.h"

// Read by jemalloc. RLIMIT_AS counts the address space that it would retain, or reserve for further arenas.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "narenas:2,retain:false";
}

int main(int argc, char** argv) {
  metasrv::io::ReserveClosedStandardFiles();
  metasrv::client::PreferSystemResolver();
  std::ios::sync_with_stdio(false);
  std::ostream* const unescaped_err = metasrv::client::EscapeTerminalOutput();
  const char* address = std::getenv("METASRV_GRPC_API_ADDRESS");
  const metasrv::stores::Backend backend = metasrv::RealBackend();
  return metasrv::ctl::Run(std::vector<std::string>(argv + 1, argv + argc),
                           address == nullptr ? std::nullopt : std::optional<std::string>(address),
                           metasrv::ctl::DirectoryOpener(backend), metasrv::RealArchiveBackend(),
                           {backend.files, backend.workers, backend.clock, metasrv::client::ReadSystemMemory(),
                            std::cin, std::cout, std::cerr, unescaped_err != nullptr, unescaped_err});
}
