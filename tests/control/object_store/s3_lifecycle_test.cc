#include "control/object_store/s3_lifecycle.h"

#include <catch2/catch.hpp>
#include <string>

namespace openefs::control {

TEST_CASE("S3 lifecycle: only a rule that harms objects under the prefix is found") {
  const std::string on = "<Status>Enabled</Status>";
  const std::string expires = on + "<Expiration><Days>30</Days></Expiration>";
  const auto moves = [&](const std::string& to) {
    return on + "<Transition><Days>1</Days><StorageClass>" + to + "</StorageClass></Transition>";
  };
  const auto effect = [&](const std::string& rule) {
    const std::string found = FindExpiryRule(
        "<LifecycleConfiguration><Rule><ID>logs</ID><Prefix>logs/</Prefix>" + expires +
            "</Rule><Rule><ID>r</ID>" + rule + "</Rule></LifecycleConfiguration>",
        "prod/cold-data/");
    return found.empty() ? "" : found.substr(found.find("\"r\" ") + 4);
  };
  CHECK(effect(expires) == "deletes objects");
  CHECK(effect(expires + "<Filter><Prefix>pro</Prefix></Filter>") == "deletes objects");
  CHECK(effect(expires + "<Filter><And><Prefix>prod/cold-data/4</Prefix></And></Filter>") ==
        "deletes objects");
  CHECK(effect(on + "<Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>") ==
        "deletes objects");
  CHECK(effect(moves("DEEP_ARCHIVE")) == "moves objects to DEEP_ARCHIVE");
  CHECK(effect(moves("GLACIER_IR")).empty());
  CHECK(effect(expires + "<Filter><Prefix>test/</Prefix></Filter>").empty());
  CHECK(effect(expires + "<Filter><Tag><Key>k</Key><Value>v</Value></Tag></Filter>").empty());
  CHECK(effect("<Status>Disabled</Status><Expiration><Days>1</Days></Expiration>").empty());
  CHECK(effect(on + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker>"
                    "</Expiration><NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays>"
                    "</NoncurrentVersionExpiration>")
            .empty());
}

}  // namespace openefs::control
