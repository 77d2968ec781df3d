#include "control/web/object_store/s3_lifecycle.h"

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
    const std::string found =
        FindExpiryRule("<LifecycleConfiguration><Rule><ID>logs</ID><Prefix>logs/</Prefix>" +
                           expires + "</Rule><Rule><ID>r</ID>" + rule +
                           "</Rule></LifecycleConfiguration>",
                       "prod/cold-data/")
            .value();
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
  CHECK(effect(moves("CLOUDTIER")) == "moves objects to the unknown class CLOUDTIER");
  CHECK(effect(on + "<Shred><Days>1</Days></Shred>") == "has the unknown action Shred");
  CHECK(effect(on + "<Expiration><CreatedBeforeDate>2030</CreatedBeforeDate></Expiration>") ==
        "has the unknown action Expiration/CreatedBeforeDate");
  CHECK(effect("<Action><Delete/></Action><Condition><Age>30</Age></Condition>") ==
        "deletes objects");
  CHECK(effect("<Action><Delete/></Action><Condition><IsLive>false</IsLive></Condition>").empty());
  CHECK(effect("<Action><SetStorageClass>NEARLINE</SetStorageClass></Action>").empty());
}

TEST_CASE("S3 lifecycle: what is not understood is not harmless") {
  const auto find = [](const std::string& rules) {
    return FindExpiryRule("<LifecycleConfiguration>" + rules + "</LifecycleConfiguration>", "a/");
  };
  CHECK(find("").value().empty());
  CHECK(find("<Policy>delete</Policy>").value() == "a lifecycle rule has an unknown form");
  CHECK(find("<Rule id='1'><Status>Enabled</Status></Rule>").value() ==
        "a lifecycle rule has an unknown form");
  for (const char* answer : {"", "<html/>", "<ListBucketResult/>", "<LifecycleConfiguration>"})
    CHECK_FALSE(FindExpiryRule(answer, "a/").ok());
}

TEST_CASE("S3 lifecycle: archive tiers, and rules for old versions") {
  const std::string tier =
      "<IntelligentTieringConfiguration><Id>t</Id><Filter><Prefix>a</Prefix></Filter>"
      "<Status>Enabled</Status><Tiering><AccessTier>ARCHIVE_ACCESS</AccessTier></Tiering>"
      "</IntelligentTieringConfiguration>";
  CHECK(FindArchiveTier(tier, "a/") ==
        "the Intelligent-Tiering rule \"t\" moves objects to ARCHIVE_ACCESS");
  CHECK(FindArchiveTier(tier, "b/").empty());
  const std::string rule = "<Rule><Prefix>a</Prefix><NoncurrentVersionExpiration/></Rule>";
  CHECK(ExpiresOldVersions(rule, "a/"));
  CHECK_FALSE(ExpiresOldVersions(rule, "b/"));
}

}  // namespace openefs::control
