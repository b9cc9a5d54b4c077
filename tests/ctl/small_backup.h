#pragma once

#include <string>
#include <vector>

namespace metasrv::ctl {

// Returns a sound backup with records of these sizes. No record expires, so only the writer can reveal a cut.
inline std::vector<std::string> BackupWith(const std::vector<int>& sizes) {
  const std::string id = R"({"leader_id":{"term":1,"node_id":1},"index":5})";
  const auto state = [](const std::string& text) { return R"(["state_machine/0",{)" + text + "}]"; };
  std::vector<std::string> lines = {
      R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}])",
      state(R"("Sequences":{"key":"generic-kv","value":1000})"),
      state(R"("StateMachineMeta":{"key":"LastApplied","value":{"LogId":)" + id + "}}"),
      state(R"("StateMachineMeta":{"key":"LastMembership","value":{"Membership":{"log_id":null,)"
            R"("membership":{"configs":[[1]],"nodes":{"1":{}}}}}})"),
      state(R"("Nodes":{"key":1,"value":{"name":"1","endpoint":{"addr":"a","port":1}}})")};
  for (const int size : sizes) {
    std::string data = "7";
    for (int i = 0; i < size; ++i) data += ",7";
    lines.push_back(state(R"("GenericKV":{"key":"__fd_users/t/)" + std::to_string(1000 + lines.size()) +
                          R"(","value":{"seq":1,"meta":null,"data":[)" + data + "]}}"));
  }
  return lines;
}

}  // namespace metasrv::ctl
