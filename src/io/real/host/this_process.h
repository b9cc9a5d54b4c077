#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

// These functions read and change the attributes of the calling process.
namespace metasrv::io {

// Returns nullopt if the machine has no name.
[[nodiscard]] std::optional<std::string> HostName();
[[nodiscard]] std::map<std::string, std::string> ReadEnvironment();

// Raises the limit of open files as far as the system allows, and returns it. Idempotent.
std::size_t RaiseFileLimit();
// Returns the limit of virtual memory in bytes, which is UINT64_MAX if there is none.
[[nodiscard]] std::uint64_t AddressSpaceLimit();
// Stacks count against RLIMIT_AS and RLIMIT_DATA in full, and the usual default is 8 MiB for each of some 30 threads.
// On an error the default stays.
void LimitThreadStacks();
// Raises the nice value to at least `nice`. An error is ignored.
void LowerPriority(int nice);
// Sets the permission bits that new files lack, and returns the previous ones.
unsigned ExchangeUmask(unsigned mask);

[[nodiscard]] bool IsInputTerminal();
[[nodiscard]] bool IsOutputTerminal();

struct TerminalSize {
  std::size_t columns = 0;
  std::size_t lines = 0;
};
// Returns nullopt if standard output is not a terminal.
[[nodiscard]] std::optional<TerminalSize> SizeOfOutputTerminal();
// Takes no lock, unlike std::cerr, so a write that hangs does not delay the exit. Returns false after an error.
[[nodiscard]] bool WriteToStandardError(std::string_view text);

}  // namespace metasrv::io
