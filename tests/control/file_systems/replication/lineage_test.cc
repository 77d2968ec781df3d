#include "control/file_systems/replication/lineage.h"

#include <catch2/catch.hpp>

namespace openefs::control {

TEST_CASE("a superseded sync is known by its reason, or by the text of an earlier release") {
  CHECK(IsSupersededSync(SupersededSync()));
  CHECK(IsSupersededSync(NotFoundAtPeer(kSupersededReason, "Other words.")));
  CHECK(IsSupersededSync(NotFoundAtPeer("", "Peer b answers: The source has begun another sync.")));
  CHECK_FALSE(IsSupersededSync(NotFoundAtPeer("", "The source has no such snapshot.")));
  CHECK(absl::IsNotFound(NotFoundAtPeer(kSupersededReason, "")));
  // Destinations of that release look for these words.
  CHECK(SupersededSync().message() == "The source has begun another sync.");
}

}  // namespace openefs::control
