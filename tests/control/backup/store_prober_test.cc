#include "control/backup/store_prober.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "control/backup/backup_health.h"
#include "control/backup_engine/store_admin.h"
#include "tests/common/wait.h"
#include "tests/control/backup/world.h"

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

}  // namespace openefs::control::backup_test
