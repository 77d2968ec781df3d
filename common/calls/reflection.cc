#include "common/calls/reflection.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <utility>

#include "proto/calls.pb.h"
#include "proto/health.pb.h"
#include "proto/reflection.pb.h"

namespace openefs::calls {
namespace {

namespace reflection = grpc::reflection::v1alpha;
using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptor;

void DescribeFile(const FileDescriptor* file, reflection::ServerReflectionResponse& response) {
  if (file == nullptr) {
    response.mutable_error_response()->set_error_code(
        static_cast<int>(absl::StatusCode::kNotFound));
    response.mutable_error_response()->set_error_message("not known here");
    return;
  }
  google::protobuf::FileDescriptorProto described;
  file->CopyTo(&described);
  response.mutable_file_descriptor_response()->add_file_descriptor_proto(
      described.SerializeAsString());
}

reflection::ServerReflectionResponse Answer(const reflection::ServerReflectionRequest& request,
                                            const std::vector<std::string>& services) {
  using Request = reflection::ServerReflectionRequest;
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  reflection::ServerReflectionResponse response;
  response.set_valid_host(request.host());
  *response.mutable_original_request() = request;
  switch (request.message_request_case()) {
    case Request::kListServices:
      for (const std::string& name : services) {
        response.mutable_list_services_response()->add_service()->set_name(name);
      }
      break;
    case Request::kFileByFilename:
      DescribeFile(pool.FindFileByName(request.file_by_filename()), response);
      break;
    case Request::kFileContainingSymbol:
      DescribeFile(pool.FindFileContainingSymbol(request.file_containing_symbol()), response);
      break;
    default:  // nothing here has extensions
      DescribeFile(nullptr, response);
  }
  return response;
}

}  // namespace

OriginHandler AnswerReflection(std::vector<std::string> services) {
  (void)pb::Batch::descriptor();  // links the declarations in
  return [services = std::move(services)](const Message& message, ReplyCallback reply, Origin&) {
    reflection::ServerReflectionRequest request;
    if (!request.ParseFromString(message.header)) {
      return reply(absl::InvalidArgumentError("malformed reflection request"));
    }
    reply(Message{Answer(request, services).SerializeAsString(), {}});
  };
}

OriginHandler AnswerHealth(std::vector<std::string> services, bool watch) {
  return [services = std::move(services), watch](const Message& message, ReplyCallback reply,
                                                 Origin&) {
    grpc::health::v1::HealthCheckRequest request;
    if (!request.ParseFromString(message.header)) {
      return reply(absl::InvalidArgumentError("malformed health check request"));
    }
    const bool known = request.service().empty() || std::find(services.begin(), services.end(),
                                                              request.service()) != services.end();
    if (!known && !watch) return reply(absl::NotFoundError("no such service"));
    grpc::health::v1::HealthCheckResponse response;
    response.set_status(known ? response.SERVING : response.SERVICE_UNKNOWN);
    reply(Message{response.SerializeAsString(), {}});
  };
}

}  // namespace openefs::calls
