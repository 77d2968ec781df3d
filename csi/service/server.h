// gRPC on a Unix socket, and the identity service that both processes have.
#pragma once

#include <grpcpp/server.h>
#include <grpcpp/server_context.h>

#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "csi/protocol/csi.grpc.pb.h"
#include "csi/service/capability.h"
#include "csi/service/operations.h"

namespace openefs::csi {

// Creates the socket's directory, and replaces a socket that an earlier process has left.
absl::StatusOr<std::unique_ptr<grpc::Server>> Listen(
    const std::string& socket, std::initializer_list<grpc::Service*> services);

// A little before the caller's, so that the caller gets our explanation instead of a timeout.
Deadline DeadlineOf(const grpc::ServerContext& context);

// Logs an error. Kubernetes shows its message in an event.
grpc::Status Reply(const char* method, const absl::Status& status);

template <typename Message>
grpc::Status Reply(const char* method, absl::StatusOr<Message> result, Message* response) {
  if (!result.ok()) return Reply(method, result.status());
  *response = *std::move(result);
  return grpc::Status::OK;
}

class IdentityService final : public v1::Identity::Service {
 public:
  explicit IdentityService(std::string driver_name) : driver_name_(std::move(driver_name)) {}

  grpc::Status GetPluginInfo(grpc::ServerContext*, const v1::GetPluginInfoRequest*,
                             v1::GetPluginInfoResponse* response) override;
  grpc::Status GetPluginCapabilities(grpc::ServerContext*, const v1::GetPluginCapabilitiesRequest*,
                                     v1::GetPluginCapabilitiesResponse* response) override;
  // Succeeds without the cluster, because restarting the driver would not bring that back.
  grpc::Status Probe(grpc::ServerContext*, const v1::ProbeRequest*, v1::ProbeResponse*) override {
    return grpc::Status::OK;
  }

 private:
  const std::string driver_name_;
};

}  // namespace openefs::csi
