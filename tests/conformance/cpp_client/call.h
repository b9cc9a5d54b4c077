#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "orders.pb.h"

namespace conformance {

// Receives the events of all calls, on any thread. A call may be destroyed as soon as its status has been reported.
using Listener = std::function<void(const Event&)>;

// One gRPC call that Client makes for the tests. Write, End and Cancel may be called at any time, even after the call
// has ended.
class Call {
 public:
  static std::unique_ptr<Call> Make(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel,
                                    Listener& listener);
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  virtual ~Call() = default;

  virtual void Write(const std::string& request) = 0;
  virtual void End() = 0;
  void Cancel() { context_.TryCancel(); }

 protected:
  Call(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel, Listener& listener);

  void ReportHeaders() const;
  void ReportReply(const grpc::ByteBuffer& reply) const;
  void ReportStatus(const grpc::Status& status) const;

  grpc::GenericStub stub_;
  grpc::ClientContext context_;

 private:
  Event MakeEvent() const;

  const std::uint32_t id_;
  Listener& listener_;
};

// A call with one request and one reply. gRPC sends the headers, the request and the half-close together, so the call
// only starts in End.
class UnaryCall final : public Call, private grpc::ClientUnaryReactor {
 public:
  UnaryCall(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel, Listener& listener);
  void Write(const std::string& request) override;
  void End() override;

 private:
  void OnReadInitialMetadataDone(bool ok) override;
  void OnDone(const grpc::Status& status) override;

  const std::string method_;
  grpc::ByteBuffer request_;
  grpc::ByteBuffer reply_;
};

// A call with any number of replies and requests. A SERVER_STREAM call has exactly one request, so like a unary call it
// only starts in End.
class StreamCall final : public Call, private grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  StreamCall(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel, Listener& listener);
  void Write(const std::string& request) override;
  void End() override;

 private:
  void OnReadInitialMetadataDone(bool ok) override;
  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnDone(const grpc::Status& status) override;
  void SendNext();
  void TakeNoMoreRequests();

  const bool has_one_request_;
  grpc::ByteBuffer reply_;
  std::mutex mutex_;                       // guards the fields below
  std::deque<grpc::ByteBuffer> requests_;  // unsent requests; gRPC is writing the first one
  bool has_all_requests_ = false;
  bool takes_requests_ = true;
};

}  // namespace conformance
