#pragma once

#include <string>
#include <vector>

#include "meta.pb.h"
#include "sm/store.h"

namespace metasrv::sim {

// These functions return the serialized replies that a node with `state` must give (grpc-api.md §8).

[[nodiscard]] std::vector<std::string> ExpectedMemberList(const sm::Reader& state);
[[nodiscard]] std::vector<std::string> ExpectedKeysLayout(const sm::Reader& state,
                                                          const meta::KeysLayoutRequest& request);

}  // namespace metasrv::sim
