#pragma once

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/aside.h"
#include "server/api/reply.h"
#include "sm/read.h"

namespace metasrv::server {

// Messages of an answer, as they go out.
struct Batch {
  std::string bytes = {};
  std::size_t count = 0;

  void Add(const google::protobuf::MessageLite& message);
  // A message with one repeated string field, whose elements `next` yields. False, and nothing is added, if it yields
  // none.
  bool AddRepeated(int number, const std::function<std::optional<std::string_view>()>& next);
  // A meta::StreamItem, and a meta::WatchResponse of an initial flush. Building a message for each record would take a
  // fifth of a long answer's time.
  void AddItem(std::string_view key, std::optional<std::string_view> record);
  void AddInitialEvent(const sm::StoredRecord& record);
};

void SendBatch(const ApiContext& context, net::ServerCall& call, CallId id, ItemKind kind, Batch batch);

// Makes the messages of a long answer off the loop, a batch at a time. Lives on the loop, but for what `make` does.
class BatchMaker {
 public:
  // Adds the next messages, if there are any; false when no more will follow. Runs off the loop, one at a time.
  using Make = std::move_only_function<bool(Batch& batch)>;
  using Done = std::move_only_function<void(Batch batch, bool is_last)>;

  // `aside` outlives this. A batch ends with the message that fills `batch_bytes`, or when `call` is cancelled.
  BatchMaker(io::Executor& aside, net::ServerCall& call, std::size_t batch_bytes, Make make);

  // Makes the next batch; `done` runs on the loop. Requires: none is being made, and the last one was not.
  void Next(Done done);
  // The batches that follow are made in `aside`, which outlives this.
  void MoveTo(io::Executor& aside) { aside_ = &aside; }

 private:
  struct Work;
  io::Executor* aside_;
  const std::size_t batch_bytes_;
  const std::shared_ptr<Work> work_;
};

// Answers a call with a stream of items: a batch is made whenever the client has taken most of the one before, so that
// a slow client costs no memory and no thread.
class ItemStream final : public net::CallHandler, public std::enable_shared_from_this<ItemStream> {
 public:
  ItemStream(const ApiContext& context, CallRef call, const CallMeter& meter, ItemKind kind, io::Executor& aside,
             std::size_t batch_bytes, BatchMaker::Make make);

  // Sends the head at once (rule R1), then `first`, then the other items.
  void Begin(Batch first = {});

 private:
  void OnWritable() override { MakeNext(); }
  void OnOver(bool was_answered) override { meter_.EndStream(was_answered); }
  void MakeNext();
  void Take(Batch batch, bool is_last);

  const ApiContext& context_;
  const CallRef call_;
  const CallMeter meter_;
  const ItemKind kind_;
  const std::uint64_t quarantine_count_;  // of the node, when the stream began
  BatchMaker maker_;
  bool is_making_ = false;
};

}  // namespace metasrv::server
