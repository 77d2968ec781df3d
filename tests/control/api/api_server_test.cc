// The whole server, over TCP.
#include "control/api/api_server.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <string>
#include <thread>
#include <vector>

#include "tests/common/wait.h"
#include "tests/control/api/fixture.h"
#include "tests/control/support/raw_client.h"

namespace openefs::control {
namespace {

// Reads a record, as nearly every action does.
ApiResult Describe(const ApiRequest& request) {
  const auto record = request.services.records.Read("file-system/x");
  return ApiReply{200, boost::json::object{{"ok", record.ok()}}};
}
const std::vector<ApiAction> kActions = {{"Describe", "GET", "/2015-02-01/file-systems", Describe}};

struct TestServer : Fixture {
  TestServer() : Fixture(SystemClock::Get()) { REQUIRE(server.Start().ok()); }

  std::string Get() { return WireText(Request("GET /2015-02-01/file-systems HTTP/1.1\n")); }

  ApiServer server{{{"127.0.0.1"}, 0, {}}, services, kActions};
};

}  // namespace

TEST_CASE("a signed request comes through, another does not", "[api]") {
  TestServer test;
  RawClient client(test.server.port());
  client.Send(test.Get());
  CHECK(client.Receive()->body == "{\"ok\":true}");
  client.Send("GET /2015-02-01/file-systems HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(client.Receive()->status == 403);
}

TEST_CASE("requests of an action that hangs leave threads and places to other actions", "[api]") {
  TestServer test;
  RawClient known(test.server.port());
  known.Send(test.Get());
  CHECK(known.Receive()->status == 200);
  test.metadata.Silence();
  std::vector<RawClient> clients;
  const HttpLimits limits;
  for (size_t i = 0; i <= limits.threads + limits.max_waiting; ++i) {
    clients.emplace_back(test.server.port());
    clients.back().Send(test.Get());
  }
  Await([&] {  // the last one is refused
    return std::ranges::any_of(clients, [](RawClient& each) { return each.AnswersWithin(0); });
  });
  known.Send("GET /console/ HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(known.Receive()->status == 200);
}

TEST_CASE("stopping does not wait for metadata that never answers", "[api]") {
  TestServer test;
  RawClient known(test.server.port());
  known.Send(test.Get());
  CHECK(known.Receive()->status == 200);
  const int before = test.metadata.calls();
  test.metadata.Silence();
  std::vector<RawClient> clients;
  for (int i = 0; i < 50; ++i) {
    clients.emplace_back(test.server.port());
    clients.back().Send(test.Get());
  }
  Await([&] { return test.metadata.calls() != before; }, kBusyPolling);
  test.server.Stop();
  for (RawClient& client : clients) CHECK(client.ClosedWithin(1'000));
}

}  // namespace openefs::control
