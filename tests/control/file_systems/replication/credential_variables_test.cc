#include "control/file_systems/replication/credential_variables.h"

#include <catch2/catch.hpp>

#include "common/files.h"
#include "tests/common/temp_dir.h"

namespace openefs::control {
namespace {

std::string CredentialsIn(const std::string& text) {
  const TempDir directory;
  const std::string path = directory.path() + "/key";
  REQUIRE(WriteFileDurably(path, text).ok());
  const absl::StatusOr<Credentials> found = ReadCredentialVariables(path);
  if (!found.ok()) return std::string(found.status().message().substr(path.size()));
  return found->access_key + " " + found->secret;
}

TEST_CASE("credential variables: a key is found however it is assigned") {
  const std::string text = GENERATE(
      "export AWS_ACCESS_KEY_ID=ID AWS_SECRET_ACCESS_KEY=s/+=\n",
      "export AWS_ACCESS_KEY_ID=\"ID\"; export AWS_SECRET_ACCESS_KEY='s/+=';",
      "\xef\xbb\xbf$env:AWS_ACCESS_KEY_ID = \"ID\"\r\n$env:AWS_SECRET_ACCESS_KEY = \"s/+=\"\r\n",
      "# AWS_ACCESS_KEY_ID=OLD\nAWS_ACCESS_KEY_ID=ID # AWS_SECRET_ACCESS_KEY=old\n"
      "OLD_AWS_ACCESS_KEY_ID=OLD\nAWS_SECRET_ACCESS_KEY=s/+=\nAWS_ACCESS_KEY_ID=ID\n",
      "[west]\n; aws_access_key_id = OLD\naws_access_key_id = ID\naws_secret_access_key = s/+=\n");
  CAPTURE(text);
  CHECK(CredentialsIn(text) == "ID s/+=");
}

TEST_CASE("credential variables: a key that is commented out or ambiguous is refused") {
  CHECK(CredentialsIn("# export AWS_ACCESS_KEY_ID=ID AWS_SECRET_ACCESS_KEY=s\n") ==
        " does not set AWS_ACCESS_KEY_ID, as `openefs access create` prints it");
  CHECK(CredentialsIn("AWS_ACCESS_KEY_ID=ID\nAWS_SECRET_ACCESS_KEY=\"\"\n") ==
        " does not set AWS_SECRET_ACCESS_KEY, as `openefs access create` prints it");
  CHECK(CredentialsIn("AWS_ACCESS_KEY_ID=A AWS_SECRET_ACCESS_KEY=a\nAWS_ACCESS_KEY_ID=B\n") ==
        " sets AWS_ACCESS_KEY_ID to different values: keep only one key in it");
}

}  // namespace
}  // namespace openefs::control
