#include "server/api/reflection.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "reflection.pb.h"

namespace metasrv::server {
namespace {

namespace v1 = ::grpc::reflection::v1;
using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptor;

// gRPC's numbers.
enum class Failure : int { kInvalidArgument = 3, kNotFound = 5 };

void SetError(v1::ServerReflectionResponse& response, Failure code, const std::string& text) {
  response.mutable_error_response()->set_error_code(static_cast<int>(code));
  response.mutable_error_response()->set_error_message(text);
}

using Services = std::vector<std::string>;

// The file and everything it imports, each once. The services of other ports are left out.
void AddFile(const FileDescriptor& file, const Services& services, std::set<const FileDescriptor*>& seen,
             v1::FileDescriptorResponse& files) {
  if (!seen.insert(&file).second) return;
  google::protobuf::FileDescriptorProto proto;
  file.CopyTo(&proto);
  proto.clear_service();
  for (int i = 0; i < file.service_count(); ++i) {
    if (std::ranges::contains(services, file.service(i)->full_name())) file.service(i)->CopyTo(proto.add_service());
  }
  files.add_file_descriptor_proto(proto.SerializeAsString());
  for (int i = 0; i < file.dependency_count(); ++i) AddFile(*file.dependency(i), services, seen, files);
}

void SetFile(v1::ServerReflectionResponse& response, const FileDescriptor* file, const Services& services,
             const std::string& asked_for) {
  if (file == nullptr) return SetError(response, Failure::kNotFound, "not found: " + asked_for);
  std::set<const FileDescriptor*> seen;
  AddFile(*file, services, seen, *response.mutable_file_descriptor_response());
}

// Returns null for an unknown symbol, and for a service of another port and its methods.
const FileDescriptor* FileOfSymbol(const std::string& symbol, const Services& services) {
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  const auto* const method = pool.FindMethodByName(symbol);
  const auto* const service = method != nullptr ? method->service() : pool.FindServiceByName(symbol);
  const bool is_hidden = service != nullptr && !std::ranges::contains(services, service->full_name());
  return is_hidden ? nullptr : pool.FindFileContainingSymbol(symbol);
}

// No message of these services can be extended.
void SetExtensions(v1::ServerReflectionResponse& response, const std::string& type) {
  if (DescriptorPool::generated_pool()->FindMessageTypeByName(type) == nullptr) {
    return SetError(response, Failure::kNotFound, "not found: " + type);
  }
  response.mutable_all_extension_numbers_response()->set_base_type_name(type);
}

v1::ServerReflectionResponse Answer(const v1::ServerReflectionRequest& request,
                                    const std::vector<std::string>& services) {
  using Request = v1::ServerReflectionRequest;
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  v1::ServerReflectionResponse response;
  response.set_valid_host(request.host());
  *response.mutable_original_request() = request;
  switch (request.message_request_case()) {
    case Request::kListServices:
      for (const std::string& name : services) response.mutable_list_services_response()->add_service()->set_name(name);
      break;
    case Request::kFileByFilename:
      SetFile(response, pool.FindFileByName(request.file_by_filename()), services, request.file_by_filename());
      break;
    case Request::kFileContainingSymbol:
      SetFile(response, FileOfSymbol(request.file_containing_symbol(), services), services,
              request.file_containing_symbol());
      break;
    case Request::kFileContainingExtension:
      SetError(response, Failure::kNotFound,
               "no extension of " + request.file_containing_extension().containing_type());
      break;
    case Request::kAllExtensionNumbersOfType: SetExtensions(response, request.all_extension_numbers_of_type()); break;
    case Request::MESSAGE_REQUEST_NOT_SET:
      SetError(response, Failure::kInvalidArgument, "the request asks for nothing that is known");
      break;
  }
  return response;
}

// One answer per question, in order.
class ReflectionCall final : public net::CallHandler {
 public:
  ReflectionCall(CallRef call, const std::vector<std::string>& services)
      : call_(std::move(call)), services_(services) {}

 private:
  void OnMessage(std::string_view message) override {
    v1::ServerReflectionRequest request;
    if (auto parsed = Parse(message, request); !parsed) return call_->End(parsed.error());
    SendMessage(*call_, Answer(request, services_));
  }
  void OnRequestEnd() override { call_->End(); }

  const CallRef call_;
  const std::vector<std::string>& services_;
};

constexpr const char* kService = "grpc.reflection.v1.ServerReflection";

}  // namespace

Reflection::Reflection(std::vector<std::string> services) : services_(std::move(services)) {
  services_.emplace_back(kService);
}

void Reflection::AddTo(net::Methods& methods) {
  methods.Add(std::string("/") + kService + "/ServerReflectionInfo",
              {.open = [this](const CallRef& call) { Begin(call); }, .message_bytes_max = kEchoedBytesMax});
}

void Reflection::Begin(const CallRef& call) { call->SetHandler(std::make_shared<ReflectionCall>(call, services_)); }

}  // namespace metasrv::server
