#include "sim/base/fault_kind.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kKind = {"file_system",
                               "1: no direct I/O; 2: direct I/O with blocks of 64 KiB; 3: neither that nor fallocate",
                               Sometimes(400'000, 1, 3)};

}  // namespace

extern const FaultKind k_file_system = {
    .name = "file_system",
    .group = FaultGroup::kMachines,
    .line = "the file system lacks a feature, and the stores fall back",
    .options = {kKind},
    .shape =
        [](const FaultValues& values, io::Faults& world) {
          if (values[kKind] != 0) world.disk.traits = {values[kKind] == 2 ? 65536U : 0U, values[kKind] != 3};
        },
};

}  // namespace metasrv::sim
