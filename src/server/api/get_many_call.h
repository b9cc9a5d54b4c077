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

// Serves one KvGetMany stream. It answers the keys that have arrived together as one multi-get, all from the view taken
// when the call began (grpc-api.md §3.4). A key whose row is on disk is read in the background, and a key that a
// committed but unapplied entry may write waits for that entry. Later keys queue behind it, so that the answers keep
// their order.
class GetManyCall final : public net::CallHandler,
                          public node::StateHolder,
                          public std::enable_shared_from_this<GetManyCall> {
 public:
  GetManyCall(const ApiContext& context, CallRef call, const CallMeter& meter, node::ReadResult view);

 private:
  [[nodiscard]] bool WantsMessage() const override { return !end_ && waiting_bytes_ < context_.batch_bytes; }
  void OnMessage(std::string_view message) override;
  void OnRequestEnd() override { EndWith({}); }
  void OnWritable() override { MakeNext(); }
  void OnOver(bool was_answered) override { meter_.EndStream(was_answered); }
  [[nodiscard]] bool HoldsStateForClient() const override { return view_.state && !is_making_ && !awaits_view_; }
  void EndForSpace() override;
  void AwaitFullView();
  void EndWith(net::Status status);
  void MakeNext();
  void AnswerWaiting();
  void OnBatch(Batch batch, bool is_last);
  void Send(Batch batch);

  const ApiContext& context_;
  const CallRef call_;
  const CallMeter meter_;
  const std::uint64_t quarantine_count_;  // the node's count when the stream began; a change ends the stream
  node::ReadResult view_;
  meta::KvGetManyRequest request_;
  std::optional<BatchMaker> maker_;   // answers the keys that precede `waiting_`
  std::vector<std::string> waiting_;  // received keys that are not yet passed to `maker_`
  std::size_t making_bytes_ = 0;      // memory charged for the keys in `maker_`
  std::size_t waiting_bytes_ = 0;     // memory charged for the keys in `waiting_`
  bool is_making_ = false;            // a batch is being built in the background
  bool awaits_view_ = false;
  std::optional<net::Status> end_;  // the final status, which is sent after all answers
};

}  // namespace metasrv::server
