// What people and programs that are no part of a cluster ask a server of roles: by gRPC alone.
#include "common/calls/asked_call.h"

#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <string>
#include <utility>
#include <vector>

#include "common/calls/grpc_bytes.h"
#include "common/calls/grpc_options.h"
#include "common/calls/methods.h"
#include "common/calls/reflection.h"
#include "common/calls/security.h"
#include "proto/health.pb.h"
#include "proto/reflection.pb.h"
#include "tests/common/calls/raw_stream.h"
#include "tests/common/notification.h"
#include "tests/common/temp_dir.h"
#include "tests/common/tls/test_credentials.h"

namespace openefs::calls {
namespace {

namespace reflection = grpc::reflection::v1alpha;

class Asked {
 public:
  // Both in clear, unless there are certificates.
  explicit Asked(const SecurityPtr& security = nullptr, const SecurityPtr& caller = nullptr)
      : server_(MakeServer(security)) {
    server_->Register(Method::kMetadataStatus, [](Message request, ReplyCallback reply) {
      if (request.header == "wrong") return reply(absl::InvalidArgumentError("not like this"));
      reply(Message{"status for " + request.header, {}});
    });
    server_->Register(Method::kRaftMessages, [](const Message&, const ReplyCallback&) {});
    server_->Register(Method::kPutFragment, [](Message, ReplyCallback reply) { reply(Message{}); });
    REQUIRE(server_->Start("127.0.0.1:0").ok());
    stub_ = std::make_unique<grpc::GenericStub>(
        MakeGrpcChannel("127.0.0.1:" + std::to_string(server_->port()), {caller}));
  }

  absl::StatusOr<std::string> Ask(const std::string& path, const std::string& request) {
    grpc::ClientContext context;
    grpc::ByteBuffer sent = ToGrpc({Buffer::Copy(request)});
    grpc::ByteBuffer received;
    grpc::Status status;
    Notification done;
    stub_->UnaryCall(&context, path, {}, &sent, &received, [&](grpc::Status ended) {
      status = std::move(ended);
      done.Notify();
    });
    done.Wait();
    if (!status.ok()) {
      return absl::Status(static_cast<absl::StatusCode>(status.error_code()),
                          status.error_message());
    }
    std::string reply;
    for (const Buffer& piece : FromGrpc(received)) reply += piece.view();
    return reply;
  }

  reflection::ServerReflectionResponse Reflect(const reflection::ServerReflectionRequest& request) {
    reflection::ServerReflectionResponse response;
    const auto reply = Ask(kReflectionPaths[0], request.SerializeAsString());
    REQUIRE(reply.ok());
    REQUIRE(response.ParseFromString(*reply));
    return response;
  }
  grpc::GenericStub& stub() { return *stub_; }
  Server& server() { return *server_; }

 private:
  std::unique_ptr<Server> server_;
  std::unique_ptr<grpc::GenericStub> stub_;
};

SecurityPtr SecurityOf(const tls::Credential& authority, Role role) {
  const TempDir directory;
  const tls::Identity identity{tls::kTestCluster, "az-a", role, 1};
  const std::string own = directory / "own.pem";
  const std::string trusted = directory / "ca.pem";
  REQUIRE(
      WriteFileDurably(own, tls::MakeRoleCredential(authority, identity, tls::InAnHour()).value())
          .ok());
  REQUIRE(WriteFileDurably(trusted, authority.certificate).ok());
  return LoadSecurity({own, own, trusted}).value();
}

bool NextEventIsOk(grpc::CompletionQueue& queue) {
  void* tag = nullptr;
  bool ok = false;
  return queue.Next(&tag, &ok) && ok;
}

// A watch of health that has had its first answer.
std::unique_ptr<grpc::GenericClientAsyncReaderWriter> Watch(grpc::GenericStub& stub,
                                                            grpc::ClientContext& context,
                                                            grpc::CompletionQueue& queue) {
  auto call = stub.PrepareCall(&context, kHealthWatchPath, &queue);
  call->StartCall(&queue);
  REQUIRE(NextEventIsOk(queue));
  call->WriteLast(ToGrpc({Buffer::Copy("")}), {}, &queue);
  REQUIRE(NextEventIsOk(queue));
  grpc::ByteBuffer answer;
  call->Read(&answer, &queue);
  REQUIRE(NextEventIsOk(queue));
  CHECK(FromGrpc(answer).at(0).view() == "\x08\x01");  // SERVING
  return call;
}

}  // namespace

TEST_CASE("asked: with certificates, new hosts hear nothing, and others what their role may") {
  const tls::Credential authority = tls::MakeAuthority("openefs").value();
  const SecurityPtr server = SecurityOf(authority, Role::kMetadata);
  const auto status_for = [&](const SecurityPtr& caller, const char* path) {
    return Asked(server, caller).Ask(path, "").status().code();
  };
  constexpr char kStatus[] = "/openefs.pb.Metadata/Status";
  const SecurityPtr stranger =
      SecurityOfNewHost(tls::FingerprintOf(authority.certificate).value(), tls::TokenOf(authority));
  CHECK(status_for(stranger, kStatus) == absl::StatusCode::kPermissionDenied);
  CHECK(status_for(stranger, kHealthPath) == absl::StatusCode::kPermissionDenied);
  CHECK(status_for(stranger, kReflectionPaths[0]) == absl::StatusCode::kPermissionDenied);
  CHECK(status_for(stranger, "/no.Such/Method") == absl::StatusCode::kPermissionDenied);
  const SecurityPtr data_node = SecurityOf(authority, Role::kDataNode);
  CHECK(status_for(data_node, kStatus) == absl::StatusCode::kOk);
  CHECK(status_for(data_node, kHealthPath) == absl::StatusCode::kOk);
}

TEST_CASE("asked: a rare method answers by itself, as over the stream") {
  Asked asked;
  CHECK(*asked.Ask("/openefs.pb.Metadata/Status", "me") == "status for me");
  CHECK(asked.Ask("/openefs.pb.Metadata/Status", "wrong").status() ==
        absl::InvalidArgumentError("not like this"));
  // Not registered here, and not declared as a call of its own.
  CHECK(absl::IsUnimplemented(asked.Ask("/openefs.pb.Administration/Check", "").status()));
  CHECK(absl::IsUnimplemented(asked.Ask("/openefs.pb.DataNodes/PutFragment", "").status()));
  asked.server().Stop();
  CHECK(absl::IsUnavailable(asked.Ask("/openefs.pb.Metadata/Status", "me").status()));
}

TEST_CASE("asked: reflection tells what can be called, and every path has a declaration") {
  Asked asked;
  reflection::ServerReflectionRequest request;
  request.set_list_services("*");
  std::vector<std::string> names;
  const reflection::ServerReflectionResponse listed = asked.Reflect(request);
  for (const auto& service : listed.list_services_response().service()) {
    names.push_back(service.name());
  }
  CHECK(names == std::vector<std::string>{"openefs.pb.Metadata", "openefs.pb.Replication",
                                          "openefs.pb.DataNodes", "grpc.health.v1.Health"});
  request.set_file_containing_symbol("openefs.pb.Metadata");
  CHECK(asked.Reflect(request).file_descriptor_response().file_descriptor_proto_size() == 1);
  request.set_file_by_filename("proto/metadata.proto");
  CHECK(asked.Reflect(request).file_descriptor_response().file_descriptor_proto_size() == 1);
  request.set_file_containing_symbol("grpc.health.v1.Health");
  CHECK(asked.Reflect(request).file_descriptor_response().file_descriptor_proto_size() == 1);
  request.set_file_by_filename("etc/passwd");
  CHECK(asked.Reflect(request).error_response().error_code() == 5);
  CHECK(absl::IsInvalidArgument(asked.Ask(kReflectionPaths[1], "\xff").status()));

  const auto* pool = google::protobuf::DescriptorPool::generated_pool();
  for (uint32_t number = 0; number < 100; ++number) {
    std::string name = PathOf(static_cast<Method>(number));
    if (name.empty()) continue;
    std::replace(name.begin(), name.end(), '/', '.');
    INFO(name);
    const auto* declared = pool->FindMethodByName(name.substr(1));
    REQUIRE(declared != nullptr);
    CHECK(declared->client_streaming() != IsUnary(static_cast<Method>(number)));
  }
}

TEST_CASE("asked: the standard health check") {
  Asked asked;
  grpc::health::v1::HealthCheckRequest request;
  grpc::health::v1::HealthCheckResponse response;
  REQUIRE(response.ParseFromString(*asked.Ask(kHealthPath, request.SerializeAsString())));
  CHECK(response.status() == grpc::health::v1::HealthCheckResponse::SERVING);
  request.set_service("openefs.pb.Metadata");
  CHECK(asked.Ask(kHealthPath, request.SerializeAsString()).ok());
  request.set_service("openefs.pb.Administration");
  CHECK(absl::IsNotFound(asked.Ask(kHealthPath, request.SerializeAsString()).status()));
}

TEST_CASE("asked: a watch of health stays open until one end gives it up") {
  const bool server_stops = GENERATE(false, true);
  Asked asked;
  grpc::ClientContext context;
  grpc::CompletionQueue queue;
  const auto call = Watch(asked.stub(), context, queue);
  REQUIRE(asked.Ask(kHealthPath, "").ok());
  server_stops ? asked.server().Stop() : context.TryCancel();
  grpc::Status status;
  call->Finish(&status, &queue);
  REQUIRE(NextEventIsOk(queue));
  CHECK_FALSE(status.ok());  // as it would be, had the server ended it after its answer
}

TEST_CASE("asked: calls that stay open leave room for streams") {
  Asked asked;
  const std::string address = "127.0.0.1:" + std::to_string(asked.server().port());
  grpc::CompletionQueue queue;
  std::vector<grpc::ClientContext> contexts(4'096);
  std::vector<std::unique_ptr<grpc::GenericClientAsyncReaderWriter>> watches;
  std::unique_ptr<grpc::GenericStub> stub;
  for (grpc::ClientContext& context : contexts) {
    // A connection takes 64 calls.
    if (watches.size() % 64 == 0) {
      stub = std::make_unique<grpc::GenericStub>(MakeGrpcChannel(address, {}));
    }
    watches.push_back(Watch(*stub, context, queue));
  }
  CHECK(absl::IsResourceExhausted(asked.Ask(kHealthPath, "").status()));
  CHECK(SendRaw(address, "\xff") == absl::StatusCode::kInvalidArgument);
  for (grpc::ClientContext& context : contexts) context.TryCancel();
}

}  // namespace openefs::calls
