// A metadata node, and the services that it offers beside its replicas.
#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "common/calls/channel.h"
#include "common/config/role_config.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "host/roles/ballast.h"
#include "host/roles/role_environment.h"
#include "host/roles/running_role.h"
#include "metadata/client/cluster_watcher.h"
#include "metadata/client/record_watcher.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/relay_service.h"

namespace openefs {

namespace control {
class EnrolmentService;
class OwnReplica;
class PendingAuditDelivery;
class VaultService;
}  // namespace control

// A metadata node is a client of all metadata nodes. So in a shared process all are opened before
// any connects, and all disconnect before any stops.
class MetadataRole final : public RunningRole {
 public:
  MetadataRole(RoleConfig config, RoleEnvironment environment);
  ~MetadataRole() override;  // disconnects and stops

  absl::Status Open();
  void Connect();
  void Disconnect();
  void Stop();

  // After Open.
  metadata::MetadataService* service() const { return service_.get(); }
  int port() const { return server_->port(); }

  absl::Status Failure() const override;
  bool WantsRestart() const override { return wants_restart_; }
  absl::Status Readiness(const std::shared_ptr<StopSignal>& signal) override;

 private:
  void AssembleInOwnProcess(metadata::MetadataServiceOptions options);
  void AssembleInSharedProcess(metadata::MetadataServiceOptions options);
  void ServeEnrolment();
  std::optional<metadata::RelayService::Location> Locate(calls::Target target) const;
  void Fail(const absl::Status& why);

  const RoleConfig config_;
  const RoleEnvironment environment_;
  std::optional<Ballast> ballast_;
  std::atomic<bool> wants_restart_ = false;

  mutable Mutex mu_;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
  metadata::ClusterStatePtr cluster_ ABSL_GUARDED_BY(mu_);

  std::unique_ptr<control::EnrolmentService> enrolment_;  // null: nobody can join
  std::unique_ptr<control::VaultService> vault_;          // null: nobody asks for keys
  std::unique_ptr<metadata::RelayService> relay_;
  std::unique_ptr<metadata::LinkMonitor> links_;
  std::unique_ptr<calls::Server> server_;
  std::unique_ptr<replication::Transport> transport_;
  std::unique_ptr<metadata::MetadataService> service_;
  std::unique_ptr<metadata::MetadataClient> client_;
  std::unique_ptr<metadata::ClusterWatcher> watcher_;
  std::unique_ptr<metadata::RecordWatcher> revocations_;
  std::unique_ptr<control::PendingAuditDelivery> pending_audit_;
  std::unique_ptr<control::OwnReplica> own_replica_;  // null: it is a member, or somebody adds it
  PeriodicWorker registration_;
};

}  // namespace openefs
