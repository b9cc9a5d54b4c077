#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace metasrv {

// Formats a size, rounded down: "1754 bytes", "12 KiB", "511 MiB".
[[nodiscard]] std::string DescribeBytes(std::uint64_t bytes);

// Describes a full disk for the operator: the free space on the disk of `path`, the minimum that is needed, and the
// remedy. `free` is nullopt if the free space is unknown.
[[nodiscard]] std::string DescribeFullDisk(const std::string& path, std::optional<std::uint64_t> free,
                                           std::uint64_t needed);

}  // namespace metasrv
