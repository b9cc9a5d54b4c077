#pragma once

#include <optional>

namespace metasrv::io {

// The standard `process_*` metrics of Prometheus. A value that the system does not report is nullopt.
struct ProcessUsage {
  std::optional<double> cpu_seconds;
  std::optional<double> start_time_seconds;
  std::optional<double> resident_bytes;
  std::optional<double> virtual_bytes;
  std::optional<double> threads;
  std::optional<double> open_files;
  std::optional<double> files_max;
};

}  // namespace metasrv::io
