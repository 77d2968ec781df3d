#include "csi/service/server.h"

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <sys/un.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/text.h"
#include "common/this_build.h"

namespace openefs::csi {
namespace {

// Bounds how long a thread serves a caller that has set no deadline, or has gone.
constexpr int64_t kLongestCallMs = 100'000;
constexpr int64_t kReplyMarginMs = 500;

}  // namespace

absl::StatusOr<std::unique_ptr<grpc::Server>> Listen(
    const std::string& socket, std::initializer_list<grpc::Service*> services) {
  if (socket.size() >= sizeof(sockaddr_un::sun_path)) {
    return absl::InvalidArgumentError(absl::StrCat(socket, " is too long for a socket's path"));
  }
  const std::filesystem::path directory = std::filesystem::path(socket).parent_path();
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot create ", directory.string(), ": ", error.message()));
  }
  grpc::ServerBuilder builder;
  builder.AddListeningPort("unix:" + socket, grpc::InsecureServerCredentials());
  for (grpc::Service* service : services) builder.RegisterService(service);
  std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  if (server == nullptr) return absl::FailedPreconditionError("cannot listen at " + socket);
  return server;
}

Deadline DeadlineOf(const grpc::ServerContext& context) {
  const auto left = context.deadline() - std::chrono::system_clock::now();
  const int64_t left_ms = std::min<int64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(left).count(), kLongestCallMs);
  return Deadline::After(std::max(left_ms - kReplyMarginMs, left_ms / 2));
}

grpc::Status Reply(const char* method, const absl::Status& status) {
  if (status.ok()) return grpc::Status::OK;
  const std::string message = EscapeUnprintable(std::string(status.message()));
  Log(absl::IsAborted(status) ? LogLevel::kInfo : LogLevel::kWarning, "csi.call_failed",
      {{"method", method}, {"code", absl::StatusCodeToString(status.code())}, {"error", message}});
  // A reply's trailers hold 8 KiB, and percent-encoding can triple a message.
  constexpr size_t kMaxMessageBytes = 2'000;
  return {static_cast<grpc::StatusCode>(status.code()), ToValidUtf8(message, kMaxMessageBytes)};
}

grpc::Status IdentityService::GetPluginInfo(grpc::ServerContext*, const v1::GetPluginInfoRequest*,
                                            v1::GetPluginInfoResponse* response) {
  response->set_name(driver_name_);
  response->set_vendor_version(ThisBuild().version());
  return grpc::Status::OK;
}

grpc::Status IdentityService::GetPluginCapabilities(grpc::ServerContext*,
                                                    const v1::GetPluginCapabilitiesRequest*,
                                                    v1::GetPluginCapabilitiesResponse* response) {
  response->add_capabilities()->mutable_service()->set_type(
      v1::PluginCapability::Service::CONTROLLER_SERVICE);
  response->add_capabilities()->mutable_volume_expansion()->set_type(
      v1::PluginCapability::VolumeExpansion::ONLINE);
  return grpc::Status::OK;
}

}  // namespace openefs::csi
