#include "control/file_systems/replication/lineage.h"

#include <catch2/catch.hpp>

namespace openefs::control {

TEST_CASE("a superseded sync is known by its reason") {
  CHECK(IsSupersededSync(SupersededSync()));
  CHECK(IsSupersededSync(NotFoundAtPeer(kSupersededReason, "Other words.")));
  CHECK_FALSE(IsSupersededSync(NotFoundAtPeer("", "The source has no such snapshot.")));
  CHECK(absl::IsNotFound(NotFoundAtPeer(kSupersededReason, "")));
}

}  // namespace openefs::control
