#include "common/config/kms_settings.h"

#include <catch2/catch.hpp>

namespace openefs {
namespace {

std::string ErrorOf(const std::string& text) {
  return std::string(ParseKmsSettings(text).status().message());
}

}  // namespace

TEST_CASE("the KMS of AWS needs a region and a key") {
  const auto usual = ParseKmsSettings("region=eu-central-1,key=alias/files");
  REQUIRE(usual.ok());
  CHECK(usual->endpoint == "https://kms.eu-central-1.amazonaws.com");
  CHECK(usual->key == "alias/files");
  CHECK(usual->check_seconds == 20);
  CHECK(ParseKmsSettings("region=cn-north-1,key=a")->endpoint ==
        "https://kms.cn-north-1.amazonaws.com.cn");
  CHECK_THAT(ErrorOf("region=eu-central-1"), Catch::Contains("must have region, and key"));
  CHECK_THAT(ErrorOf("key=a"), Catch::Contains("must have region, and key"));
}

TEST_CASE("settings of a KMS are read back as they were listed") {
  const auto all = ParseKmsSettings(
      "endpoint=https://[fd00::1]:8443/,region=r,key=k,ca_file=/ca.pem,credentials_file=/c,"
      "profile=p=q,check_seconds=5");
  REQUIRE(all.ok());
  CHECK(all->endpoint == "https://[fd00::1]:8443");
  CHECK(all->profile == "p=q");
  const auto again = ReadKmsSettings(ListKmsSettings(*all));
  REQUIRE(again.ok());
  CHECK(ListKmsSettings(*again) == ListKmsSettings(*all));
}

TEST_CASE("what is wrong with the settings of a KMS is said in one line") {
  const std::string usual = "region=r,key=k,";
  CHECK_THAT(ErrorOf(usual + "keys=a"), Catch::Contains("there is no setting keys"));
  CHECK_THAT(ErrorOf(usual + "check_seconds=60"), Catch::Contains("from 1 to 40"));
  CHECK_THAT(ErrorOf(usual + "check_seconds=x"), Catch::Contains("from 1 to 40"));
  CHECK_THAT(ErrorOf(usual + "ca_file=ca.pem"), Catch::Contains("ca.pem must be an absolute path"));
  for (const char* endpoint : {"kms.test", "ftp://kms.test", "https://", "https://a/b"}) {
    CHECK_THAT(ErrorOf(usual + "endpoint=" + endpoint), Catch::Contains("https://HOST"));
  }
  for (const char* endpoint : {"http://kms.test", "http://localhost.test:1", "http://127.a.test"}) {
    CHECK_THAT(ErrorOf(usual + "endpoint=" + endpoint), Catch::Contains("responses contain keys"));
  }
  for (const char* endpoint : {"http://127.0.0.1:2999", "http://localhost:1", "http://[::1]:1"}) {
    CHECK(ErrorOf(usual + "endpoint=" + endpoint).empty());
  }
}

}  // namespace openefs
