#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/client_api.h"
#include "server/api/item_stream.h"

namespace metasrv::server {

// Answers keys as they arrive, all from the view taken when the call began (grpc-api.md §3.4). A key whose row needs
// the disk is read off the loop, and one that a pending entry may write waits for that entry. The keys behind it wait
// for their turn.
class GetManyCall final : public net::CallHandler, public std::enable_shared_from_this<GetManyCall> {
 public:
  GetManyCall(const ApiContext& context, CallRef call, const CallMeter& meter, node::ReadResult view);

 private:
  [[nodiscard]] bool WantsMessage() const override { return !end_ && waiting_bytes_ < context_.batch_bytes; }
  void OnMessage(std::string_view message) override;
  void OnRequestEnd() override { EndWith({}); }
  void OnWritable() override { MakeNext(); }
  void OnOver(bool was_answered) override { meter_.EndStream(was_answered); }
  void AwaitFullView();
  void EndWith(net::Status status);
  void MakeNext();
  void Take(Batch batch, bool is_last);

  const ApiContext& context_;
  const CallRef call_;
  const CallMeter meter_;
  node::ReadResult view_;
  std::optional<BatchMaker> maker_;   // answers earlier keys than ...
  std::vector<std::string> waiting_;  // ... these
  std::size_t making_bytes_ = 0;
  std::size_t waiting_bytes_ = 0;
  bool is_making_ = false;
  bool awaits_view_ = false;
  std::optional<net::Status> end_;  // follows the answers
};

}  // namespace metasrv::server
