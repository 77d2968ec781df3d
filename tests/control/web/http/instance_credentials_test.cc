// Credentials from the metadata service of EC2, as far as its documentation describes it:
// https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/instance-metadata-security-credentials.html
#include "control/web/http/instance_credentials.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <string>

#include "common/clock.h"
#include "common/random.h"
#include "control/web/http/http_server.h"

namespace openefs::control {
namespace {

constexpr char kRoles[] = "/latest/meta-data/iam/security-credentials/";

struct Machine {
  Machine() {
    HttpServerOptions options;
    options.addresses = {"127.0.0.1"};
    server = std::make_unique<HttpServer>(
        options, [this](const HttpRequest& request) { return Handle(request); }, SystemClock::Get(),
        SystemRandom::Get());
    REQUIRE(server->Start().ok());
    const std::string endpoint = "http://127.0.0.1:" + std::to_string(server->port());
    ::setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", endpoint.c_str(), 1);
    ::unsetenv("AWS_EC2_METADATA_DISABLED");
    ::unsetenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    ::unsetenv("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  }
  ~Machine() { ::unsetenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"); }

  HttpResponse Handle(const HttpRequest& request) {
    ++asked;
    if (request.target == "/latest/api/token") {
      const bool right = request.method == "PUT" &&
                         request.Header("x-aws-ec2-metadata-token-ttl-seconds") != nullptr;
      return {right ? 200 : 400, {}, "token"};
    }
    const std::string* const token = request.Header("x-aws-ec2-metadata-token");
    if (token == nullptr || *token != "token") return {401, {}, ""};
    if (!has_role) return {404, {}, ""};
    if (request.target == kRoles) return {200, {}, "files"};
    if (request.target != std::string(kRoles) + "files") return {404, {}, ""};
    return {200,
            {},
            R"({"Code": "Success", "Type": "AWS-HMAC", "AccessKeyId": "ASIA1", )"
            R"("SecretAccessKey": "s", "Token": "t", "Expiration": ")" +
                end + "\"}"};
  }

  std::string end = "2100-01-01T00:00:00Z";
  std::atomic<bool> has_role = true;
  std::atomic<int> asked = 0;
  std::unique_ptr<HttpServer> server;
};

}  // namespace

TEST_CASE("credentials of a machine's role are asked for again before they end", "[outside_kms]") {
  Machine machine;
  InstanceCredentials credentials(std::make_shared<StopSignal>());
  const auto found = credentials.Get();
  REQUIRE(found.ok());
  CHECK(found->access_key == "ASIA1");
  CHECK(found->secret == "s");
  CHECK(found->session_token == "t");
  const int asked = machine.asked;
  CHECK(credentials.Get().ok());
  CHECK(machine.asked == asked);

  machine.end = "2020-01-01T00:00:00Z";
  InstanceCredentials again(std::make_shared<StopSignal>());
  CHECK(again.Get().ok());
  machine.has_role = false;
  CHECK(absl::IsNotFound(again.Get().status()));
}

TEST_CASE("secrets in clear pass no proxy of the environment", "[outside_kms]") {
  Machine machine;
  ::unsetenv("no_proxy");
  ::unsetenv("NO_PROXY");
  ::setenv("http_proxy", "http://127.0.0.1:1", 1);
  CHECK(InstanceCredentials(std::make_shared<StopSignal>()).Get().ok());
  ::unsetenv("http_proxy");
}

}  // namespace openefs::control
