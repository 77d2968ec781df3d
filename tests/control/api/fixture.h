// What an API needs besides its actions, and a user with an access key.
#pragma once

#include <string>

#include "common/clock.h"
#include "common/random.h"
#include "control/core/resources/action.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "tests/control/support/request_text.h"
#include "tests/control/support/system_group.h"

namespace openefs::control {

struct Fixture {
  static constexpr char kAccount[] = "123456789012";
  static constexpr char kKey[] = "AKIAIOSFODNN7EXAMPLE";
  static constexpr char kSecret[] = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

  explicit Fixture(const Clock* the_clock, const SealingKey* root_key = nullptr)
      : clock(the_clock) {
    services.root_key = root_key;
    PutKey();
  }

  // The user's key as it shall be from now on.
  void PutKey(const std::string& policy = "", bool disabled = false) {
    pb::EfsAccessKey key;
    key.set_id(kKey);
    key.set_account(kAccount);
    key.set_user("ann");
    key.set_secret(kSecret);
    key.set_policy(policy);
    key.set_disabled(disabled);
    Put(efs_keys::AccessKey(kKey), key.SerializeAsString());
  }
  void Put(const std::string& key, const std::string& value) {
    REQUIRE(records.Change(metadata::RecordChange().Put(key, value)).value());
  }

  // Signed by the user.
  HttpRequest Request(const std::string& text, const std::string& service = "elasticfilesystem") {
    HttpRequest request = ParseRequest(text);
    SignRequest(request, kKey, kSecret, clock->WallMs() / 1000, service);
    return request;
  }

  const Clock* const clock;
  SystemGroup metadata;
  metadata::RecordStore records{&metadata};
  Network network{"us-east-1", "vpc-0123456789abcdef0", {}};
  ApiLimits limits;
  ApiServices services{records, network, limits, *clock, *SystemRandom::Get(), metadata};
};

}  // namespace openefs::control
