// Signatures that others have published or made, and what is wrong with those that are wrong.
#include "control/web/http/signature.h"

#include <catch2/catch.hpp>
#include <string>
#include <variant>
#include <vector>

#include "tests/control/support/request_text.h"

namespace openefs::control {
namespace {

using Kind = SignatureError::Kind;

// Nothing: the request is signed by `secret`.
std::optional<SignatureError> Verify(const HttpRequest& request, const std::string& secret,
                                     int64_t now_s) {
  const auto read = ReadAuthorization(request, now_s * 1000);
  if (const auto* error = std::get_if<SignatureError>(&read)) return *error;
  return CheckSignature(request, std::get<Authorization>(read), secret);
}

// ---- The test suite that AWS publishes for signature version 4 (github.com/awslabs/aws-c-auth)

constexpr char kSuiteSecret[] = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";
constexpr int64_t kSuiteTime = 1'440'938'160;  // 2015-08-30T12:36:00Z

struct Published {
  const char* name;
  std::string request;  // without date and authorization
  const char* signed_headers;
  const char* signature;
};

HttpRequest SuiteRequest(const Published& published) {
  HttpRequest request = ParseRequest(published.request);
  request.headers.emplace_back("x-amz-date", "20150830T123600Z");
  request.headers.emplace_back(
      "authorization",
      std::string("AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/"
                  "aws4_request, SignedHeaders=") +
          published.signed_headers + ", Signature=" + published.signature);
  return request;
}

const std::string kHost = "Host:example.amazonaws.com\n";
const std::string kUnreserved =
    "-._~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
const std::string kToken =
    "AQoDYXdzEPT//////////wEXAMPLEtc764bNrC9SAPBSM22wDOk4x4HIZ8j4FZTwdQWLWsKWHGBuFqwAeMicRXmxfpSPfI"
    "eoIYRqTflfKD8YUuwthAx7mSEI/qkPpKPi/kMcGdQrmGdeehM4IC1NtBmUpp2wUE8phUZampKsburEDy0KPkyQDYwT7WZ0"
    "wq5VSXDvp75YU9HFvlRd8Tx6q6fE8YQcHNVXAkiY9q6d+xo0rKwT38xVqr7ZD0u0iPPkUL64lIZbqBAz+scqKmlzm8FDry"
    "pNC9Yjc8fPOLn9FX9KSYvKTr4rvx3iSIlTJabIQwj2ICCR/oLxBA==";

const std::vector<Published> kSuite = {
    {"get-vanilla", "GET / HTTP/1.1\n" + kHost, "host;x-amz-date",
     "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31"},
    {"get-vanilla-empty-query-key", "GET /?Param1=value1 HTTP/1.1\n" + kHost, "host;x-amz-date",
     "a67d582fa61cc504c4bae71f336f98b97f1ea3c7a6bfe1b6e45aec72011b9aeb"},
    {"get-vanilla-query-order-encoded",
     "GET /?Param-3=Value3&Param=Value2&%E1%88%B4=Value1 HTTP/1.1\n" + kHost, "host;x-amz-date",
     "371d3713e185cc334048618a97f809c9ffe339c62934c032af5a0e595648fcac"},
    {"get-vanilla-query-order-key-case", "GET /?Param2=value2&Param1=value1 HTTP/1.1\n" + kHost,
     "host;x-amz-date", "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500"},
    {"get-vanilla-utf8-query", "GET /?\u1234=bar HTTP/1.1\n" + kHost, "host;x-amz-date",
     "2cdec8eed098649ff3a119c94853b13c643bcf08f8b0a1d91e12c9027818dd04"},
    {"get-vanilla-query-unreserved",
     "GET /?" + kUnreserved + "=" + kUnreserved + " HTTP/1.1\n" + kHost, "host;x-amz-date",
     "9c3e54bfcdf0b19771a7f523ee5669cdf59bc7cc0884027167c21bb143a40197"},
    {"get-unreserved", "GET /" + kUnreserved + " HTTP/1.1\n" + kHost, "host;x-amz-date",
     "07ef7494c76fa4850883e2b006601f940f8a34d404d0cfa977f52a65bbf5f24f"},
    {"get-utf8", "GET /\u1234 HTTP/1.1\n" + kHost, "host;x-amz-date",
     "8318018e0b0f223aa2bbf98705b62bb787dc9c0e678f255a891fd03141be5d85"},
    {"get-space-unnormalized", "GET /example space/ HTTP/1.1\n" + kHost, "host;x-amz-date",
     "652487583200325589f1fba4c7e578f72c47cb61beeca81406b39ddec1366741"},
    {"get-slashes-unnormalized", "GET //example// HTTP/1.1\n" + kHost, "host;x-amz-date",
     "87cca117541a147f6df867677d98a7d80dff226d2bfca9e4ffa899665623c7e5"},
    {"get-relative-unnormalized", "GET /example/.. HTTP/1.1\n" + kHost, "host;x-amz-date",
     "eca7ead57bb5aa5c8e28007acd4ff04e1ff9a0ff3b237ec1554a184887ff9282"},
    {"get-header-value-trim",
     "GET / HTTP/1.1\n" + kHost + "My-Header1: value1\nMy-Header2: \"a   b   c\"\n",
     "host;my-header1;my-header2;x-amz-date",
     "acc3ed3afb60bb290fc8d2dd0098b9911fcaa05412b367055dee359757a9c736"},
    {"get-header-key-duplicate",
     "GET / HTTP/1.1\n" + kHost + "My-Header1:value2\nMy-Header1:value2\nMy-Header1:value1\n",
     "host;my-header1;x-amz-date",
     "c9d5ea9f3f72853aea855b47ea873832890dbdd183b4468f858259531a5138ea"},
    {"get-header-value-order",
     "GET / HTTP/1.1\n" + kHost +
         "My-Header1:value4\nMy-Header1:value1\nMy-Header1:value3\nMy-Header1:value2\n",
     "host;my-header1;x-amz-date",
     "08c7e5a9acfcfeb3ab6b2185e75ce8b1deb5e634ec47601a50643f830c755c01"},
    {"post-header-key-sort", "POST / HTTP/1.1\n" + kHost + "My-Header1:value1\n",
     "host;my-header1;x-amz-date",
     "c5410059b04c1ee005303aed430f6e6645f61f4dc9e1461ec8f8916fdf18852c"},
    {"post-sts-header-before",
     "POST / HTTP/1.1\n" + kHost + "X-Amz-Security-Token:" + kToken + "\n",
     "host;x-amz-date;x-amz-security-token",
     "85d96828115b5dc0cfc3bd16ad9e210dd772bbebba041836c64533a82be05ead"},
    {"post-sts-header-after", "POST / HTTP/1.1\n" + kHost + "X-Amz-Security-Token:" + kToken + "\n",
     "host;x-amz-date", "5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b"},
    {"post-x-www-form-urlencoded",
     "POST / HTTP/1.1\nContent-Type:application/x-www-form-urlencoded\n" + kHost +
         "Content-Length:13\nx-amz-content-sha256:"
         "9095672bbd1f56dfc5b65f3e153adc8731a4a654192329106275f4c7b24d0b6e\n\nParam1=value1",
     "content-length;content-type;host;x-amz-content-sha256;x-amz-date",
     "d3875051da38690788ef43de4db0d8f280229d82040bfac253562e56c3f20e0b"},
};

// ---- Requests that botocore 1.43 has signed

constexpr char kSecret[] = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
constexpr int64_t kTime = 1'797'580'800;  // 2026-12-18T08:00:00Z

std::string Signed(const std::string& service, const std::string& headers,
                   const std::string& signature) {
  return "Host: 127.0.0.1:5557\nX-Amz-Date: 20261218T080000Z\nAuthorization: AWS4-HMAC-SHA256 "
         "Credential=AKIAIOSFODNN7EXAMPLE/20261218/us-east-1/" +
         service + "/aws4_request, SignedHeaders=" + headers + ", Signature=" + signature + "\n";
}

const std::string kCreate =
    "POST /2015-02-01/file-systems HTTP/1.1\nContent-Type: application/json\n" +
    Signed("elasticfilesystem", "content-type;host;x-amz-date",
           "f56d982f27360665c70af423a551c0b4e3800cd0e522bb87b95d10d646b10feb") +
    "\n{\"CreationToken\": \"t1\", \"Tags\": [{\"Key\": \"Name\", \"Value\": "
    "\"Gr\\u00f6\\u00dfe\"}]}";

const std::vector<std::string> kOfBotocore = {
    kCreate,
    "DELETE /2015-02-01/resource-tags/arn%3Aaws%3Aelasticfilesystem%3Aus-east-1%3A123456789012%3A"
    "file-system%2Ffs-0123456789abcdef0?tagKeys=Gr%C3%B6%C3%9Fe&tagKeys=a%20b&tagKeys=c%2Fd&"
    "tagKeys=a%2Bb&tagKeys=A HTTP/1.1\n" +
        Signed("elasticfilesystem", "host;x-amz-date",
               "e32f6f69f61eabe336ccc89799dd65c211b5d6bc30714f575f2114e31e7a5783"),
    "GET /2015-02-01/file-systems?Marker=abc%2F%2B%3D&MaxItems=1 HTTP/1.1\n" +
        Signed("elasticfilesystem", "host;x-amz-date",
               "7f226123b5149a1d4a1edc7cfdf069b38ca076bf91f7c641720ce4b16923b435"),
    "GET /2015-02-01/account-preferences HTTP/1.1\nContent-Type: application/json\n" +
        Signed("elasticfilesystem", "content-type;host;x-amz-date",
               "9938f6850b2e5b13435857abd4f4a35c5eae5ef9222316030034033b8e81424e") +
        "\n{\"MaxResults\": 3}",
    "POST / HTTP/1.1\nContent-Type: application/x-www-form-urlencoded; charset=utf-8\n" +
        Signed("ec2", "content-type;host;x-amz-date",
               "879b4b3d42fa5e348d15b84f116a29819d2cbd019e1b7d27b95304d12a40f631") +
        "\nAction=DescribeSubnets&Version=2016-11-15&SubnetId.1=subnet-0123456789abcdef0",
    "POST / HTTP/1.1\nContent-Type: application/x-www-form-urlencoded; charset=utf-8\n" +
        Signed("sts", "content-type;host;x-amz-date",
               "2639b4d8b63d9cc671024c5fb864467d23d97b69be22b29e7d43b13f2844b700") +
        "\nAction=GetCallerIdentity&Version=2011-06-15",
};

std::string With(std::string text, const std::string& from, const std::string& to) {
  const size_t at = text.find(from);
  REQUIRE(at != std::string::npos);
  return text.replace(at, from.size(), to);
}

Kind FaultOf(const std::string& text, int64_t now_s = kTime) {
  const auto error = Verify(ParseRequest(text), kSecret, now_s);
  REQUIRE(error.has_value());
  return error->kind;
}

}  // namespace

TEST_CASE("signatures of the published test suite", "[signature]") {
  for (const Published& published : kSuite) {
    INFO(published.name);
    const HttpRequest request = SuiteRequest(published);
    CHECK_FALSE(Verify(request, kSuiteSecret, kSuiteTime).has_value());
    CHECK(Verify(request, "another secret", kSuiteTime).has_value());
  }
}

TEST_CASE("signatures of botocore", "[signature]") {
  for (const std::string& text : kOfBotocore) {
    INFO(text);
    CHECK_FALSE(Verify(ParseRequest(text), kSecret, kTime).has_value());
  }
}

TEST_CASE("what was changed on the way is not what was signed", "[signature]") {
  CHECK(FaultOf(With(kCreate, "POST", "PUT")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "file-systems", "file-system")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "file-systems", "file-systems?a=b")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "file-systems", "file-systems?a=%zz")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "127.0.0.1", "127.0.0.2")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "\"t1\"", "\"t2\"")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "us-east-1", "us-east-2")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "feb\n", "fe\n")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "feb\n", "fec\n")) == Kind::kMismatch);
  CHECK(FaultOf(With(kCreate, "Host:", "X-Amz-Content-Sha256: 00\nHost:")) == Kind::kMismatch);
}

TEST_CASE("a signature holds for a quarter of an hour either way", "[signature]") {
  const HttpRequest request = ParseRequest(kCreate);
  CHECK_FALSE(Verify(request, kSecret, kTime + 900).has_value());
  CHECK_FALSE(Verify(request, kSecret, kTime - 900).has_value());
  const auto late = Verify(request, kSecret, kTime + 901);
  REQUIRE(late.has_value());
  CHECK(late->kind == Kind::kExpired);
  CHECK(late->message ==
        "Signature expired: 20261218T080000Z is now earlier than 20261218T080001Z "
        "(20261218T081501Z - 15 min.)");
  const auto early = Verify(request, kSecret, kTime - 901);
  REQUIRE(early.has_value());
  CHECK(early->kind == Kind::kExpired);
  CHECK(early->message ==
        "Signature not yet current: 20261218T080000Z is still later than 20261218T075959Z "
        "(20261218T074459Z + 15 min.)");
}

TEST_CASE("an Authorization field that says too little", "[signature]") {
  CHECK(FaultOf("GET / HTTP/1.1\nHost: a\n") == Kind::kMissing);
  CHECK(FaultOf("GET / HTTP/1.1\nHost: a\nAuthorization:\n") == Kind::kIncomplete);
  CHECK(FaultOf("GET / HTTP/1.1\nHost: a\nAuthorization: Basic YTpi\n") == Kind::kIncomplete);
  CHECK(FaultOf("GET / HTTP/1.1\nHost: a\nAuthorization: AWS4-HMAC-SHA256\n") == Kind::kIncomplete);
  CHECK(FaultOf(With(kCreate, "Signature=", "Signed=")) == Kind::kIncomplete);
  CHECK(FaultOf(With(kCreate, "Credential=", "Credential=a/")) == Kind::kIncomplete);
  CHECK(FaultOf(With(kCreate, "/aws4_request", "/aws5_request")) == Kind::kIncomplete);
  CHECK(FaultOf(With(kCreate, "X-Amz-Date", "X-Amz-Dat")) == Kind::kIncomplete);
  CHECK(FaultOf(With(kCreate, "20261218T080000Z", "20261318T080000Z")) == Kind::kIncomplete);
  CHECK(FaultOf(With(kCreate, "20261218T080000Z", "2026-12-18T08:00")) == Kind::kIncomplete);
  CHECK(FaultOf(With(kCreate, "EXAMPLE/20261218", "EXAMPLE/20261217")) == Kind::kMismatch);
  // Such a request could be sent to another server that knows the key.
  CHECK(FaultOf(With(kCreate, ";host;", ";hostess;")) == Kind::kIncomplete);
  std::string many = "host";
  for (int i = 0; i < 1'000; ++i) many += ";host";
  CHECK(FaultOf(With(kCreate, "content-type;host", many)) == Kind::kIncomplete);
}

}  // namespace openefs::control
