// The job that tends quotas visits a file system when its record changes.
#include <catch2/catch.hpp>

#include "tests/control/file_systems/snapshots/api_world.h"
#include "tests/control/support/overtaken_client.h"

namespace openefs::control::api_world {

TEST_CASE("each of two quotas that are set at once wakes the job") {
  ApiWorld world;
  const std::string id = world.MakeFileSystem("shared");
  const auto quota_of = [&](int uid) {
    return json::object{{"FileSystemId", id}, {"Uid", uid}, {"MaxFiles", 10}};
  };
  OvertakenClient slower(&world.client, [&] { world.Ok("PutQuota", quota_of(1)); });
  metadata::RecordStore records(&slower);
  const ApiServices services{records,     world.network,        world.limits,
                             world.clock, *SystemRandom::Get(), world.client};
  const auto put = std::ranges::find_if(OpenefsActions(), [](const ApiAction& action) {
    return std::string_view(action.name) == "PutQuota";
  });
  CHECK(std::holds_alternative<ApiReply>(put->run({services, world.caller, {}, {}, quota_of(2)})));
  CHECK(world.Record(id).quota_changes() == 2);
}

}  // namespace openefs::control::api_world
