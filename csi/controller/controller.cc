#include "csi/controller/controller.h"

#include "common/assign_or_return.h"
#include "csi/controller/snapshots.h"
#include "csi/controller/volumes.h"
#include "csi/service/server.h"

namespace openefs::csi {
namespace {

class ControllerService final : public v1::Controller::Service {
 public:
  explicit ControllerService(const ControllerOptions& options)
      : api_(options.api), ownership_(options.cluster_name) {}

  grpc::Status ControllerGetCapabilities(grpc::ServerContext*,
                                         const v1::ControllerGetCapabilitiesRequest*,
                                         v1::ControllerGetCapabilitiesResponse* response) override {
    using Rpc = v1::ControllerServiceCapability::RPC;
    for (const auto type : {Rpc::CREATE_DELETE_VOLUME, Rpc::CREATE_DELETE_SNAPSHOT,
                            Rpc::CLONE_VOLUME, Rpc::EXPAND_VOLUME}) {
      response->add_capabilities()->mutable_rpc()->set_type(type);
    }
    return grpc::Status::OK;
  }

  grpc::Status CreateVolume(grpc::ServerContext* context, const v1::CreateVolumeRequest* request,
                            v1::CreateVolumeResponse* response) override {
    return Reply(__func__, volumes_.Create(*request, DeadlineOf(*context)), response);
  }

  grpc::Status DeleteVolume(grpc::ServerContext*, const v1::DeleteVolumeRequest* request,
                            v1::DeleteVolumeResponse*) override {
    return Reply(__func__, volumes_.Delete(*request));
  }

  grpc::Status ValidateVolumeCapabilities(
      grpc::ServerContext*, const v1::ValidateVolumeCapabilitiesRequest* request,
      v1::ValidateVolumeCapabilitiesResponse* response) override {
    return Reply(__func__, volumes_.Validate(*request), response);
  }

  grpc::Status ControllerExpandVolume(grpc::ServerContext* context,
                                      const v1::ControllerExpandVolumeRequest* request,
                                      v1::ControllerExpandVolumeResponse* response) override {
    return Reply(__func__, volumes_.Expand(*request, DeadlineOf(*context)), response);
  }

  grpc::Status CreateSnapshot(grpc::ServerContext*, const v1::CreateSnapshotRequest* request,
                              v1::CreateSnapshotResponse* response) override {
    return Reply(__func__, snapshots_.Create(*request), response);
  }

  grpc::Status DeleteSnapshot(grpc::ServerContext*, const v1::DeleteSnapshotRequest* request,
                              v1::DeleteSnapshotResponse*) override {
    return Reply(__func__, snapshots_.Delete(*request));
  }

 private:
  StorageApi api_;
  const Ownership ownership_;
  Volumes volumes_{&api_, &ownership_};
  Snapshots snapshots_{&api_, &ownership_, &volumes_};
};

struct RunningController final : Controller {
  explicit RunningController(const ControllerOptions& options)
      : identity(options.driver_name), service(options) {}

  IdentityService identity;
  ControllerService service;
  std::unique_ptr<grpc::Server> server;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Controller>> Controller::Start(const ControllerOptions& options) {
  auto running = std::make_unique<RunningController>(options);
  OPENEFS_ASSIGN_OR_RETURN(running->server,
                           Listen(options.socket, {&running->identity, &running->service}));
  return running;
}

}  // namespace openefs::csi
