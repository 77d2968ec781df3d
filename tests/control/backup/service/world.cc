#include "tests/control/backup/service/world.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "common/policy/arn.h"
#include "control/core/resources/network.h"
#include "control/core/scheduler/job_failures.h"
#include "control/file_systems/provisioning/jobs.h"
#include "control/file_systems/snapshots/catalog.h"
#include "tests/control/backup/engine/test_store.h"

namespace openefs::control::backup_test {

void CrashingClient::Execute(std::unique_ptr<pb::SegmentRequest> request,
                             metadata::SegmentCallback done) {
  if (request->operations(0).has_change_records() && before_change)
    std::exchange(before_change, nullptr)();
  absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> response;
  {
    MutexLock lock(mu_);
    if (calls_left > 0 && request->group() == kSystemGroup) {
      cluster_.system.Execute(std::move(request),
                              [&](auto answer) { response = std::move(answer); });
    } else if (calls_left > 0) {
      response = std::make_unique<pb::SegmentResponse>(cluster_.namespaces().Apply(*request));
    }
    if (--calls_left <= 0) {
      signal->Stop();
      response = absl::CancelledError("crashed");
    }
  }
  done(std::move(response));
}

World::World() {
  services.root_key = nullptr;
  job_services.find_home = [](FileSystemId) { return metadata::DataHome(); };
  job_services.step_rows = 4;
  REQUIRE(PublishNetwork(records, network).ok());
  store = SetTestStore(records, store_path, nullptr);
  source = NewFileSystem(
      {{"CreationToken", "source"},
       {"Tags",
        json::parse(R"([{"Key": "Name", "Value": "web"}, {"Key": "team", "Value": "red"}])")}});
  MakeDirectory("a");
  MakeDirectory("b");
}

void World::RunJob(const std::unique_ptr<Job>& job, int rounds) {
  FakeBlobs blobs;
  const ConnectDataNode connect;
  metrics::Counter items;
  for (; rounds > 0; --rounds) {
    const auto state = std::make_shared<const pb::ClusterState>(GetClusterState(cluster).value());
    JobContext context{client, blobs, connect, clock, client.signal, state, items};
    const auto failures = FailuresOf(*job).Value();
    const auto end = job->RunRound(context);
    if (client.signal->Stopped()) return;
    REQUIRE(end.status() == absl::OkStatus());
    REQUIRE(FailuresOf(*job).Value() == failures);
    if (*end != RoundEnd::kMore) return;
  }
}

void World::RunRestores(int rounds) {
  RunJob(MakeSettleFileSystemsJob());
  RunJob(MakeRunRestoresJob(job_services), rounds);
}

bool World::CrashAfter(int calls, const std::function<void()>& work) {
  client.calls_left = calls;
  work();
  client.signal = std::make_shared<StopSignal>();
  return std::exchange(client.calls_left, INT32_MAX) <= 0;
}

void World::Pass(int64_t ms) {
  clock.AdvanceMs(ms);
  cluster.system.AdvanceMs(ms);
  cluster.namespaces().AdvanceMs(ms);
}

std::string World::NewFileSystem(const json::object& members) {
  std::string id = TextOf(Ok("CreateFileSystem", members, 201), "FileSystemId");
  RunJob(MakeSettleFileSystemsJob());
  return id;
}

std::string World::ArnOf(const std::string& id) const {
  return policy::FileSystemArn(network.region, kAccount, id);
}

void World::MakeDirectory(const std::string& name) {
  std::vector<pb::Operation> operations(2);
  operations[0].mutable_put_root()->set_fs_id(FileSystem(source).fs_id());
  operations[1].mutable_create()->set_name(name);
  operations[1].mutable_create()->set_type(pb::DIRECTORY);
  REQUIRE(cluster.namespaces().Run(operations).error() == pb::FS_OK);
}

void World::RemoveDirectory(const std::string& name) {
  pb::Operation top;
  top.mutable_put_root()->set_fs_id(FileSystem(source).fs_id());
  REQUIRE(cluster.namespaces().Run({top, metadata::testing::Remove(name)}).error() == pb::FS_OK);
}

bool World::Has(const std::string& id, const std::string& path) {
  std::vector<pb::Operation> operations(1);
  operations[0].mutable_put_root()->set_fs_id(FileSystem(id).fs_id());
  for (const absl::string_view name : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    operations.push_back(metadata::testing::Lookup(std::string(name)));
  }
  return cluster.namespaces().Run(operations).error() == pb::FS_OK;
}

json::object World::StartBackup(json::object members) {
  Pass(1'000);
  members.emplace("BackupVaultName", "Default");
  members.emplace("ResourceArn", ArnOf(source));
  return Ok("StartBackupJob", members);
}

json::object World::Backup(json::object members) {
  json::object job = StartBackup(std::move(members));
  RunBackups();
  job = Now(job);
  INFO(job);
  REQUIRE(job.at("State") == "COMPLETED");
  return job;
}

json::object World::StartRestore(const json::object& backup, const json::object& where) {
  return Ok("StartRestoreJob",
            {{"RecoveryPointArn", backup.at("RecoveryPointArn")}, {"Metadata", where}});
}

json::object World::Now(const json::object& job) {
  return Ok(job.contains("BackupJobId") ? "DescribeBackupJob" : "DescribeRestoreJob", job);
}

std::string World::DestinationOf(const json::object& restore) {
  return TextOf(restore, "ResourceArn").substr(ArnOf("").size());
}

size_t World::StoredObjects() const {
  size_t count = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(store_path)) {
    // The writer's token stays for as long as the file system exists.
    if (absl::StrContains(entry.path().string(), "/writers/")) continue;
    count += entry.is_regular_file() && absl::StrContains(entry.path().string(), source) ? 1 : 0;
  }
  return count;
}

size_t World::HeldSnapshots() {
  const auto all = SnapshotCatalog(&client, client.signal, kAccount, source).List().value();
  return std::ranges::count_if(all,
                               [](const pb::EfsSnapshot& each) { return !each.holds().empty(); });
}

}  // namespace openefs::control::backup_test
