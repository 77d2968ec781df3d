// A caller that tolerates one refusal of the metadata service passes the others on.
#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "common/limits.h"
#include "control/cluster/membership/cluster_lease.h"
#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/repair/loss_scan.h"
#include "control/cluster/repair/repair_backlog.h"
#include "control/core/records/system_client.h"
#include "control/core/scheduler/queued_job.h"
#include "control/file_systems/audit/pending_events.h"
#include "control/file_systems/provisioning/jobs.h"
#include "control/file_systems/quotas/quota_paths.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"
#include "tests/control/support/fakes.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control {
namespace {

FakeMetadata::OnExecute RefuseAllWith(pb::FsError error) {
  return [error](GroupId, const pb::Operation&, pb::OperationResult& result) {
    result.set_error(error);
    return absl::OkStatus();
  };
}

// Log entries that have room for three operations of a segment.
class FullEntries final : public metadata::MetadataClient {
 public:
  explicit FullEntries(metadata::MetadataClient* rest) : rest_(rest) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    while (request->operations_size() > 3) request->mutable_operations()->RemoveLast();
    rest_->Execute(std::move(request), std::move(done));
  }

 private:
  metadata::MetadataClient* const rest_;
};

}  // namespace

TEST_CASE("refusals: a node is not reported as draining when the cluster cannot drain") {
  FakeMetadata refusing(RefuseAllWith(pb::FS_NOTSUPP));
  CHECK(metadata::RefusalOf(SetDraining(refusing, 1, true)) == pb::FS_NOTSUPP);
  Groups groups;
  const absl::Status unknown = SetDraining(groups, 1, true);
  CHECK(unknown.message() == "there is no data node 1");
  CHECK(metadata::RefusalOf(unknown) == pb::FS_NOENT);
}

TEST_CASE("refusals: a refused lease is not held by another host") {
  FakeMetadata client(RefuseAllWith(pb::FS_NOTSUPP));
  CHECK(metadata::RefusalOf(ClusterLease::Take(&client, "restart", 0).status()) == pb::FS_NOTSUPP);
}

TEST_CASE("refusals: a directory that cannot be read now is not missing") {
  const auto [error, is_missing] =
      GENERATE(table<pb::FsError, bool>({{pb::FS_NOENT, true},
                                         {pb::FS_NOTDIR, true},
                                         {pb::FS_SYMLINK, true},
                                         {pb::FS_BADNAME, true},
                                         {pb::FS_DELAY, false},
                                         {pb::FS_IO, false},
                                         {pb::FS_SERVERFAULT, false}}));
  FakeMetadata client(RefuseAllWith(error));
  const absl::Status found = FindQuotaOfPath(client, 1, "/home").status();
  CHECK_FALSE(found.ok());
  CHECK(absl::IsNotFound(found) == is_missing);
}

TEST_CASE("refusals: a repair queue that cannot be listed is not empty") {
  FakeMetadata client(RefuseAllWith(pb::FS_SERVERFAULT));
  const auto backlog = CountRepairs(std::make_shared<StopSignal>(), client, {});
  CHECK(metadata::RefusalOf(backlog.status()) == pb::FS_SERVERFAULT);
}

TEST_CASE("refusals: the loss scan takes only FS_STALE for a node that is back") {
  const pb::FsError error = GENERATE(pb::FS_STALE, pb::FS_SERVERFAULT);
  const auto cluster = Cluster({pb::NODE_DOWN});
  FakeMetadata client([&](GroupId, const pb::Operation& operation, pb::OperationResult& result) {
    if (operation.has_set_node_status()) result.set_error(error);
    if (operation.has_get_cluster_state()) *result.mutable_cluster_state() = *cluster;
    return absl::OkStatus();
  });
  JobOnGroups parts(nullptr);
  JobContext context{client,       parts.blobs, parts.connect, parts.clock,
                     parts.signal, cluster,     parts.items};
  LossScan scan({.nodes = {cluster->map().data_nodes(0).node_id()}});
  const absl::Status step = scan.Step(context).status();
  CHECK(absl::IsUnavailable(step) == (error == pb::FS_STALE));
  CHECK((metadata::RefusalOf(step) == pb::FS_SERVERFAULT) == (error == pb::FS_SERVERFAULT));
}

TEST_CASE("refusals: a job that cannot discover its work is not idle") {
  struct Refused final : QueuedJob {
    const char* name() const override { return "refused"; }
    int64_t interval_ms() const override { return 1; }
    absl::Status Discover(JobContext&) override { return metadata::StatusOfRefusal(pb::FS_IO); }
  };
  JobOnGroups on(std::make_unique<Refused>());
  CHECK(metadata::RefusalOf(on.Run().status()) == pb::FS_IO);
}

TEST_CASE("refusals: a pending audit event is tried again unless it is invalid") {
  const TempDir directory;
  AuditRecord record;
  record.id = "event";
  REQUIRE(SavePendingAuditEvent(directory.path(), record).ok());
  std::atomic<int> attempts = 0;
  FakeMetadata client([&](GroupId, const pb::Operation&, pb::OperationResult& result) {
    if (++attempts == 1) result.set_error(pb::FS_DELAY);
    return absl::OkStatus();
  });
  const PendingAuditDelivery delivery(&client, directory.path());
  Await([&] { return std::filesystem::is_empty(directory.path()); });
  CHECK(attempts == 2);
}

TEST_CASE("refusals: neither a full entry nor an operation that was done before skips others") {
  Groups groups;
  std::vector<pb::Operation> creates(kMaxOperations + 2);
  for (size_t i = 0; i < creates.size(); ++i) {
    creates[i].mutable_create_file_system()->set_name("fs-" + std::to_string(10'000'000 + i));
    creates[i].mutable_create_file_system()->add_groups(kFirstNamespaceGroup);
  }
  REQUIRE(Execute(groups, kSystemGroup, creates[1]).ok());
  REQUIRE(metadata::RefusalOf(Execute(groups, kSystemGroup, creates[1]).status()) == pb::FS_EXIST);
  const auto signal = std::make_shared<StopSignal>();
  FullEntries busy(&groups);
  metadata::MetadataClient* const idle = &groups;
  CHECK(ExecuteAll(signal, GENERATE(false, true) ? busy : *idle, kSystemGroup, creates).ok());
  CHECK(groups.State()->file_systems_size() == static_cast<int>(creates.size()));
  groups.no_room = true;
  CHECK(metadata::RefusalOf(ExecuteAll(signal, groups, kSystemGroup, creates)) == pb::FS_DQUOT);
}

}  // namespace openefs::control
