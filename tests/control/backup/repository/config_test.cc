#include "control/backup/repository/config.h"

#include "tests/control/backup/repository/test_repository.h"

namespace openefs::control::repository_testing {

TEST_CASE_METHOD(TestRepository, "recovery key: one of the keys opens a store after any crash") {
  const SealingKey old_key(std::string(SealingKey::kBytes, 'o'));
  const SealingKey new_key(std::string(SealingKey::kBytes, 'n'));
  const pb::RepositoryConfig config = NewRepositoryConfig("cluster", old_key);
  const std::string secret = Must(UnlockRepository(config, old_key));
  Must(WriteRepositoryConfig(*store, config));
  const auto opens = [&](const SealingKey& key, const char* name) {
    return UnlockRepository(Must(ReadConfigCopy(*store, name)), key).value_or("") == secret;
  };

  const int call = GENERATE(1, 2, 3, 4);
  store->CrashAt(call, GENERATE(false, true));
  CHECK_FALSE(RotateRecoveryKey(*store, config, secret, new_key).ok());
  REQUIRE(store->Recover());
  CHECK((opens(old_key, "config") || (opens(new_key, "config") && opens(new_key, "config-copy"))));

  Must(RotateRecoveryKey(*store, Must(ReadRepositoryConfig(*store)), secret, new_key));
  for (const char* name : kConfigObjects) {
    CHECK(opens(new_key, name));
    CHECK_FALSE(opens(old_key, name));
  }
}

}  // namespace openefs::control::repository_testing
