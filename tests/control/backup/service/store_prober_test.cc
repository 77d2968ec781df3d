#include "control/backup/service/store_prober.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>

#include "control/backup/engine/store_admin.h"
#include "control/backup/service/backup_health.h"
#include "control/backup/service/record_keys.h"
#include "control/core/records/typed_records.h"
#include "control/core/scheduler/job_runner.h"
#include "tests/common/wait.h"
#include "tests/control/backup/engine/test_store.h"
#include "tests/control/backup/service/world.h"

namespace openefs::control::backup_test {

TEST_CASE_METHOD(World, "a store is refused unless every control node can use it", "[backup]") {
  metadata::RecordStore shared(&client);
  const auto reports = [&] { return ReadStoreProbes(shared, clock.WallMs()).value().size(); };
  const auto key = std::make_shared<const SealingKey>(root);
  const auto set_store = [&](const std::string& name) {
    StoreAccess access;
    access.location.set_url(directory / name);
    std::filesystem::create_directory(directory / name);
    return SetBackupStore(shared, key.get(), "test cluster", access, directory / "key",
                          [&](const pb::BackupStore& candidate) {
                            return TryStoreOnControlNodes(client, key.get(), candidate).status();
                          });
  };
  const StoreProber able(&client, key, "able");
  Await([&] { return reports() == 1; });
  const std::string accepted = set_store("second").value();

  const StoreProber keyless(&client, nullptr, "keyless");
  Await([&] { return reports() == 2; });
  CHECK_THAT(set_store("third").status().ToString(), Catch::Contains("node keyless cannot use"));
  CHECK(shared.Read(kCurrentBackupStore).value().value == accepted);
  const auto failed = [&] {
    return ReadBackupHealth(shared, clock.WallMs()).value().failed_probes;
  };
  Await([&] { return failed().size() == 1; });
  CHECK(failed().at(0).node() == "keyless");
}

TEST_CASE_METHOD(World, "a node that cannot use a store leaves the jobs to one that can",
                 "[backup]") {
  const auto key = std::make_shared<const SealingKey>(root);
  SetTestStore(records, directory / "sealed", key.get());
  const std::string job =
      backup_keys::Key(backup_keys::kBackupJobs, kAccount, TextOf(StartBackup(), "BackupJobId"));
  job_services.root_key = key;
  if (GENERATE(false, true)) {  // the job's store is no longer the current one
    RunBackups(1);
    REQUIRE(records.Change(metadata::RecordChange().Put(kCurrentBackupStore, store)).ok());
  }
  const auto state = std::make_shared<const pb::ClusterState>(GetClusterState(cluster).value());
  metadata::RecordStore shared(&client);

  const StoreProber keyless(&client, nullptr, "keyless");
  Await([&] {
    return !shared.Read(std::string(backup_keys::kStoreProbes) + "keyless")->value.empty();
  });
  CHECK_FALSE(keyless.HasBetterPeer());
  const StoreProber able(&client, key, "able");
  Await([&] { return keyless.HasBetterPeer(); });

  FakeBlobs blobs;
  std::atomic<int> rounds = 0;
  const auto run_on = [&](const StoreProber* prober, const RootKeyPtr& own_key, char holder) {
    std::vector<std::unique_ptr<Job>> jobs;
    jobs.push_back(MakeRunBackupsJob({own_key, job_services.find_home}));
    jobs.back()->YieldWhile([prober] { return prober->HasBetterPeer(); });
    const auto count_round = [&] {
      ++rounds;
      return state;
    };
    return JobRunner(std::move(jobs), &client, &blobs, nullptr, count_round,
                     std::string(16, holder), SystemClock::Get(), {});
  };
  const JobRunner first = run_on(&keyless, nullptr, 'k');
  Await([&] { return rounds > 1; });
  const JobRunner second = run_on(&able, key, 'a');
  Await([&] { return ReadTyped<pb::BackupJob>(shared, job)->state() == pb::BackupJob::COMPLETED; });
}

}  // namespace openefs::control::backup_test
