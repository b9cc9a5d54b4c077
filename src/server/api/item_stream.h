#pragma once

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/executor.h"
#include "server/api/reply.h"
#include "sm/read.h"

namespace metasrv::server {

// Consecutive messages of a streamed response, serialized and framed for gRPC.
struct Batch {
  std::string bytes = {};
  std::size_t count = 0;

  void Add(const google::protobuf::MessageLite& message);
  // Adds a message with one repeated string field, whose elements `next` yields. If `next` yields no element, adds
  // nothing and returns false.
  bool AddRepeated(int number, const std::function<std::optional<std::string_view>()>& next);
  // These add a meta::StreamItem and a meta::WatchResponse of an initial flush. They write the wire format directly,
  // because building a message object for each record would take a fifth of a long response's time.
  void AddItem(std::string_view key, std::optional<std::string_view> record);
  void AddInitialEvent(const sm::StoredRecord& record);
};

void SendBatch(const ApiContext& context, net::ServerCall& call, CallId id, ItemKind kind, Batch batch);

// Builds the messages of a long response in the background, one batch at a time. Only `make` runs off the loop.
class BatchMaker {
 public:
  // Adds the next messages, if there are any, and returns false when no more will follow. Calls run off the loop and
  // never overlap.
  using Make = std::move_only_function<bool(Batch& batch)>;
  using Done = std::move_only_function<void(Batch batch, bool is_last)>;

  // `executor` outlives this object. A batch ends with the message that reaches `batch_bytes`, or when `call` is
  // cancelled.
  BatchMaker(io::Executor& executor, net::ServerCall& call, std::size_t batch_bytes, Make make);

  // Builds the next batch, and then runs `done` on the loop. Requires: no batch is being built, and the previous batch
  // was not the last.
  void Next(Done done);
  // Builds all further batches on `executor`, which outlives this object.
  void MoveTo(io::Executor& executor) { executor_ = &executor; }

 private:
  struct Work;
  io::Executor* executor_;
  const std::size_t batch_bytes_;
  const std::shared_ptr<Work> work_;
};

// Answers a call with a stream of items. The next batch is built only when the client has consumed most of the previous
// one, so that a slow client ties up neither memory nor a thread.
class ItemStream final : public net::CallHandler,
                         public node::StateHolder,
                         public std::enable_shared_from_this<ItemStream> {
 public:
  ItemStream(const ApiContext& context, CallRef call, const CallMeter& meter, ItemKind kind, io::Executor& executor,
             std::size_t batch_bytes, BatchMaker::Make make);

  // Sends the response headers at once (grpc-api.md, rule R1), then `first`, then the remaining items.
  void Begin(Batch first = {});

 private:
  void OnWritable() override { MakeNext(); }
  void OnOver(bool was_answered) override { meter_.EndStream(was_answered); }
  [[nodiscard]] bool HoldsStateForClient() const override { return maker_ && !is_making_; }
  void EndForSpace() override;
  void MakeNext();
  void OnBatch(Batch batch, bool is_last);
  void End(const net::Status& status);

  const ApiContext& context_;
  const CallRef call_;
  const CallMeter meter_;
  const ItemKind kind_;
  const std::uint64_t quarantine_count_;  // the node's count when the stream began; a change ends the stream
  std::optional<BatchMaker> maker_;       // empty once the stream has ended
  bool is_making_ = false;                // a batch is being built in the background
};

}  // namespace metasrv::server
