#include "sim/checkers/process/expected_status.h"

#include <cstdint>
#include <map>
#include <string_view>

#include "sim/checkers/rows_check.h"
#include "sm/layout.h"

namespace metasrv::sim {

std::vector<std::string> ExpectedMemberList(const sm::Reader& state) {
  meta::MemberListReply reply;
  for (const auto& [id, node] : DecodeRows(state).state.nodes) reply.add_data(node.grpc_api_advertise_address());
  return {reply.SerializeAsString()};
}

std::vector<std::string> ExpectedKeysLayout(const sm::Reader& state, const meta::KeysLayoutRequest& request) {
  // No key contains this byte, so a directory name that ends with it sorts after all keys in that directory.
  constexpr char kSortsLast = '\xff';
  std::map<std::string, meta::KeysCount> directories;
  const auto count = [&](std::string_view path, std::string_view order) {
    meta::KeysCount& directory = directories[std::string(order) + kSortsLast];
    directory.set_prefix(std::string(path));
    directory.set_count(directory.count() + 1);
  };
  directories[{kSortsLast}];
  const std::string table = sm::RecordRow("");
  for (auto row = state.Scan(table, sm::PrefixEnd(table)); row->Valid(); row->Next()) {
    const std::string_view key = sm::KeyOfRecordRow(row->key());
    count("", "");
    std::uint32_t depth = 0;
    for (std::size_t end = 0; end < key.size(); ++end) {
      if (key[end] != '/') continue;
      ++depth;
      if (request.has_depth() && depth > request.depth()) continue;
      count(key.substr(0, end), key.substr(0, end + 1));
    }
  }
  std::vector<std::string> messages;
  messages.reserve(directories.size());
  for (const auto& [order, directory] : directories) messages.push_back(directory.SerializeAsString());
  return messages;
}

}  // namespace metasrv::sim
