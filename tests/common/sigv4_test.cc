#include "common/sigv4.h"
#include "common/crypto/sha256.h"

#include <catch2/catch.hpp>

namespace openefs {

// The example of AWS's documentation: GET https://iam.amazonaws.com/?Action=ListUsers&...
TEST_CASE("signatures of version 4 are those of AWS") {
  const std::string request =
      "GET\n/\nAction=ListUsers&Version=2010-05-08\n"
      "content-type:application/x-www-form-urlencoded; charset=utf-8\n"
      "host:iam.amazonaws.com\nx-amz-date:20150830T123600Z\n\n"
      "content-type;host;x-amz-date\n" +
      Sha256Hex("");
  CHECK(Sha256Hex(request) == "f536975d06c0309214f805bb90ccff089219ecd68b2577efef23edd43b7e1a59");
  const SigningScope scope{"20150830", "us-east-1", "iam"};
  CHECK(scope.Text() == "20150830/us-east-1/iam/aws4_request");
  const std::string signature =
      SignSigv4("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", scope, "20150830T123600Z", request);
  CHECK(signature == "5d672d79c15b13162d9279b0855cfba6789a8edb4c82c400e06b5924a6f2b5d7");
  CHECK(SameSignature(signature, std::string(signature)));
  CHECK_FALSE(SameSignature(signature, signature.substr(1)));
  CHECK_FALSE(SameSignature(signature, std::string(signature.size(), '5')));
}

}  // namespace openefs
