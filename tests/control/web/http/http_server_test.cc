// The HTTP server against clients that are slow, wrong, hostile or too many.
#include "control/web/http/http_server.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/metrics/metrics.h"
#include "common/random.h"
#include "tests/common/notification.h"
#include "tests/common/wait.h"
#include "tests/control/support/raw_client.h"

namespace openefs::control {
namespace {

// Answers what was asked; "/wait" when it is released, "/throw" never.
struct TestServer {
  explicit TestServer(HttpLimits limits = {}) {
    HttpServerOptions options;
    options.addresses = {"127.0.0.1", "::1"};
    options.limits = limits;
    server = std::make_unique<HttpServer>(
        options, [this](const HttpRequest& request) { return Handle(request); }, SystemClock::Get(),
        SystemRandom::Get());
    REQUIRE(server->Start().ok());
  }
  ~TestServer() {
    release.Notify();
    server.reset();
  }

  HttpResponse Handle(const HttpRequest& request) {
    ++handled;
    if (request.target.starts_with("/wait")) release.Wait();
    if (request.target == "/throw") throw std::bad_alloc();
    if (request.target == "/wait-large") return {200, {}, std::string(size_t{16} << 20, 'x')};
    if (request.target == "/nothing") return {204, {}, "not to be sent"};
    if (request.target == "/split") return {200, {{"X-Text", "a\r\nX-Other: b"}}, ""};
    return {200, {}, request.method + " " + request.target + " " + request.body};
  }

  RawClient Connect() const { return RawClient(server->port()); }

  Notification release;
  std::atomic<int> handled = 0;
  std::unique_ptr<HttpServer> server;
};

// The one answer to `request`.
RawAnswer Ask(RawClient& client, const std::string& request) {
  client.Send(request);  // a server that refuses may close before it has read all
  const auto answer = client.Receive();
  REQUIRE(answer.has_value());
  return *answer;
}

std::string Get(const std::string& target) {
  return "GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n";
}

int64_t MsOf(const std::function<void()>& work) {
  const int64_t began_ms = SystemClock::Get()->MonotonicMs();
  work();
  return SystemClock::Get()->MonotonicMs() - began_ms;
}

}  // namespace

TEST_CASE("answers, one after the other on one connection", "[http]") {
  TestServer test;
  RawClient client = test.Connect();
  const RawAnswer first = Ask(client, Get("/a?b=c"));
  CHECK(first.status == 200);
  CHECK(first.body == "GET /a?b=c ");
  CHECK(first.headers.at("connection") == "keep-alive");
  CHECK(first.headers.at("x-amzn-requestid").size() == 36);
  CHECK(first.headers.at("date").ends_with(" GMT"));
  CHECK(Ask(client, "GET /a HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}").body == "GET /a {}");
  const RawAnswer nothing = Ask(client, Get("/nothing"));
  CHECK(nothing.status == 204);
  CHECK_FALSE(nothing.headers.contains("content-length"));
  client.Send("HEAD /a HTTP/1.1\r\n\r\n");
  CHECK(client.Receive(false)->headers.at("content-length") == "8");
  const RawAnswer split = Ask(client, Get("/split"));
  CHECK_FALSE(split.headers.contains("x-other"));
  CHECK(Ask(client, "GET http://a:80/b HTTP/1.1\r\n\r\n").body == "GET /b ");
  const RawAnswer last = Ask(client, "GET / HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(last.headers.at("connection") == "close");
  CHECK(client.ClosedWithin(5'000));
}

TEST_CASE("requests that come together are answered in their order", "[http]") {
  TestServer test;
  RawClient client = test.Connect();
  std::string together;
  for (int i = 0; i < 500; ++i) together += Get("/" + std::to_string(i));
  client.Send(together);
  for (int i = 0; i < 500; ++i) {
    REQUIRE(client.Receive()->body == "GET /" + std::to_string(i) + " ");
  }
}

TEST_CASE("bodies in chunks, and bodies that wait to be asked for", "[http]") {
  TestServer test;
  RawClient client = test.Connect();
  const std::string chunked = "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  CHECK(Ask(client, chunked + "3\r\nabc\r\n2;x=y\r\nde\r\n0\r\n\r\n").body == "PUT / abcde");
  CHECK(Ask(client, "PUT / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n").status ==
        100);
  CHECK(Ask(client, "hi").body == "PUT / hi");
  for (const char* broken : {"zz\r\nabc\r\n", "3\r\nabcde\r\n0\r\n\r\n", "-1\r\n"}) {
    INFO(broken);
    RawClient other = test.Connect();
    CHECK(Ask(other, chunked + broken).status == 400);
    CHECK(other.ClosedWithin(5'000));
  }
}

TEST_CASE("what is no request, or has no clear end, is refused", "[http]") {
  TestServer test;
  const std::vector<std::string> broken = {
      "\x16\x03\x01\x02\x01\x01\r\n\r\n",  // TLS
      "GET / HTTP/3.7\r\n\r\n",
      "GET /\r\n\r\n",
      "GET / HTTP/1.1\r\nno colon\r\n\r\n",
      "PUT / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
      "PUT / HTTP/1.1\r\nContent-Length: -1\r\n\r\n",
      "PUT / HTTP/1.1\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
      // Where a body of an unknown coding ends, the next request would begin.
      "PUT / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\nGET /b HTTP/1.1\r\n\r\n",
  };
  for (const std::string& text : broken) {
    INFO(text);
    RawClient client = test.Connect();
    const RawAnswer answer = Ask(client, text);
    CHECK(answer.status == 400);
    CHECK(answer.headers.at("x-amzn-errortype") == "BadRequest");
    CHECK(answer.headers.at("connection") == "close");
    CHECK(client.ClosedWithin(5'000));
  }
  CHECK(test.handled == 0);
}

TEST_CASE("requests have a size", "[http]") {
  TestServer test;
  const std::string too_long = std::string(kMaxHeadBytes, 'a');
  RawClient a = test.Connect();
  CHECK(Ask(a, "GET / HTTP/1.1\r\nX-Long: " + too_long + "\r\n\r\n").status == 431);
  RawClient b = test.Connect();
  CHECK(Ask(b, "GET /" + too_long + too_long).status == 431);
  const auto put = [](size_t bytes) {
    return "PUT / HTTP/1.1\r\nContent-Length: " + std::to_string(bytes) + "\r\n\r\n" +
           std::string(bytes, 'b');
  };
  RawClient c = test.Connect();
  CHECK(Ask(c, put(kMaxBodyBytes)).body.size() == kMaxBodyBytes + 6);
  // The client goes on sending, and must be able to read the answer afterwards.
  CHECK(Ask(c, put(8 * kMaxBodyBytes)).status == 413);
  RawClient d = test.Connect();
  std::string chunks = "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (int i = 0; i < 18; ++i) chunks += "10000\r\n" + std::string(65536, 'c') + "\r\n";
  CHECK(Ask(d, chunks + "0\r\n\r\n").status == 413);
  RawClient e = test.Connect();
  CHECK(Ask(e, "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;" + too_long + too_long + "a")
            .status == 431);
}

TEST_CASE("a client may connect well before its first request", "[http]") {
  HttpLimits limits;
  limits.idle_ms = 10'000;
  TestServer test(limits);
  RawClient client = test.Connect();
  CHECK_FALSE(client.ClosedWithin(600));
  CHECK(Ask(client, Get("/")).status == 200);
}

TEST_CASE("slow senders do not hold up other clients", "[http]") {
  HttpLimits limits;
  limits.receive_ms = 3'600'000;  // no timeout frees a server that waits for them
  TestServer test(limits);
  std::vector<RawClient> slow;
  for (int i = 0; i < 100; ++i) {
    slow.push_back(test.Connect());
    slow.back().Send("PUT / HTTP/1.1\r\nContent-Length: 11\r\n\r\n");
  }
  RawClient quick = test.Connect();
  for (int i = 0; i < 10; ++i) {
    for (RawClient& client : slow) client.Send("x");
    CHECK(Ask(quick, Get("/")).status == 200);
  }
  for (RawClient& client : slow) CHECK(Ask(client, "x").status == 200);
}

TEST_CASE("a slow sender is cut off although it keeps sending", "[http]") {
  HttpLimits limits;
  limits.receive_ms = 500;
  TestServer test(limits);
  RawClient quick = test.Connect(), slow = test.Connect();
  CHECK(Ask(quick, Get("/")).status == 200);
  slow.Send("PUT / HTTP/1.1\r\nContent-Length: 1000\r\n\r\n");
  Await([&] { return !slow.Send("x"); });
  CHECK(test.handled == 1);
  CHECK(Ask(quick, Get("/")).status == 200);
}

TEST_CASE("an idle connection is closed at its timeout, not before", "[http]") {
  HttpLimits limits;
  limits.receive_ms = 500;
  limits.idle_ms = 1'500;
  TestServer test(limits);
  RawClient client = test.Connect();
  const int64_t open_ms = MsOf([&] {
    CHECK(Ask(client, Get("/")).status == 200);
    Await([&] { return client.ClosedWithin(100); });
  });
  CHECK(open_ms >= limits.idle_ms);
}

TEST_CASE("a thousand idle connections leave room for the next", "[http]") {
  rlimit files{};  // both ends of each connection are in this process
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = std::min<rlim_t>(files.rlim_max, 4'096);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &files) == 0);
  HttpLimits limits;
  limits.max_connections = 1'000;
  TestServer test(limits);
  std::vector<RawClient> idle;
  for (int i = 0; i < 1'000; ++i) {
    idle.push_back(test.Connect());
    if (i % 2 == 0) REQUIRE(Ask(idle.back(), Get("/")).status == 200);
  }
  CHECK_FALSE(idle[0].ClosedWithin(0));
  RawClient next = test.Connect();
  CHECK(Ask(next, Get("/")).status == 200);
  int closed = 0;
  for (RawClient& client : idle) closed += client.ClosedWithin(0);
  CHECK(closed == 1);
}

TEST_CASE("memory is bounded over all requests", "[http]") {
  HttpLimits limits;
  limits.max_held_bytes = size_t{4} << 20;
  TestServer test(limits);
  std::vector<RawClient> senders;
  const std::string most =
      "PUT / HTTP/1.1\r\nContent-Length: 1000000\r\n\r\n" + std::string(900'000, 'a');
  for (int i = 0; i < 10; ++i) {
    senders.push_back(test.Connect());
    senders.back().Send(most);
  }
  // Who has been at it longest goes first, and a short request is never that.
  CHECK(senders.front().ClosedWithin(5'000));
  RawClient quick = test.Connect();
  CHECK(Ask(quick, Get("/")).status == 200);
}

TEST_CASE("answers that nobody takes are bounded too, apart from requests", "[http]") {
  HttpLimits limits;
  limits.max_held_bytes = size_t{6} << 20;
  limits.send_ms = 600'000;
  TestServer test(limits);
  std::vector<RawClient> deaf;
  for (int i = 0; i < 4; ++i) {
    deaf.push_back(test.Connect());
    deaf.back().Send(Get("/wait-large"));
  }
  Await([&] { return test.handled == 4; });
  const metrics::Counter& cut_off = metrics::GetCounter("openefs_api_cut_off_total", "");
  const uint64_t before = cut_off.Value();
  test.release.Notify();
  Await([&] { return cut_off.Value() >= before + 2; });
  RawClient quick = test.Connect();
  CHECK(Ask(quick, Get("/")).status == 200);
  CHECK(cut_off.Value() == before + 2);
}

TEST_CASE("only so many requests wait for a thread", "[http]") {
  HttpLimits limits;
  limits.threads = 2;
  limits.max_waiting = 3;
  TestServer test(limits);
  std::vector<RawClient> clients;
  for (int i = 0; i < 6; ++i) {
    clients.push_back(test.Connect());
    clients.back().Send(Get("/wait"));
  }
  const auto answered = [](RawClient& client) { return client.AnswersWithin(0); };
  Await([&] { return std::any_of(clients.begin(), clients.end(), answered); });
  const auto refused = std::find_if(clients.begin(), clients.end(), answered);
  const auto busy = refused->Receive();
  REQUIRE(busy.has_value());
  CHECK(busy->status == 503);
  CHECK(busy->headers.at("x-amzn-errortype") == "ServiceUnavailable");
  CHECK(busy->body.empty());
  CHECK(std::none_of(clients.begin(), clients.end(), answered));
  clients.erase(refused);
  test.release.Notify();
  for (RawClient& client : clients) CHECK(client.Receive()->status == 200);
}

TEST_CASE("who has waited too long for a thread is not served any more", "[http]") {
  HttpLimits limits;
  limits.threads = 1;
  limits.max_wait_ms = 100;
  TestServer test(limits);
  RawClient first = test.Connect(), second = test.Connect();
  first.Send(Get("/wait"));
  Await([&] { return test.handled == 1; });
  second.Send(Get("/late"));
  std::this_thread::sleep_for(std::chrono::milliseconds(300));
  test.release.Notify();
  CHECK(first.Receive()->status == 200);
  CHECK(second.Receive()->status == 503);
  CHECK(test.handled == 1);
}

TEST_CASE("a handler that throws costs one answer", "[http]") {
  TestServer test;
  RawClient client = test.Connect();
  CHECK(Ask(client, Get("/throw")).status == 500);
  CHECK(Ask(client, Get("/")).status == 200);
}

TEST_CASE("stopping answers what is under way and closes the rest", "[http]") {
  TestServer test;
  RawClient idle = test.Connect(), half = test.Connect(), busy = test.Connect();
  CHECK(Ask(idle, Get("/")).status == 200);
  half.Send("GET / HT");
  busy.Send(Get("/wait"));
  Await([&] { return test.handled == 2; });
  std::thread stopper([&] { test.server->Stop(10'000); });
  CHECK(idle.ClosedWithin(5'000));
  CHECK(half.ClosedWithin(5'000));
  test.release.Notify();
  const auto answer = busy.Receive();
  REQUIRE(answer.has_value());
  CHECK(answer->headers.at("connection") == "close");
  CHECK(busy.ClosedWithin(5'000));
  stopper.join();
}

TEST_CASE("stopping does not wait for more than it was told", "[http]") {
  TestServer test;
  RawClient busy = test.Connect();
  busy.Send(Get("/wait"));
  Await([&] { return test.handled == 1; });
  test.server->Stop(100);  // returns although the handler is still blocked
  CHECK(busy.ClosedWithin(1'000));
}

TEST_CASE("addresses that cannot be used are named", "[http]") {
  const auto start = [](const std::string& address, uint16_t port) {
    HttpServerOptions options;
    options.addresses = {address};
    options.port = port;
    HttpServer server(
        options, [](const HttpRequest&) { return HttpResponse{}; }, SystemClock::Get(),
        SystemRandom::Get());
    return server.Start();
  };
  TestServer test;
  CHECK(start("localhost", 0).message() == "not an IP address: localhost");
  const std::string taken(start("127.0.0.1", test.server->port()).message());
  CHECK(taken == "cannot listen on 127.0.0.1:" + std::to_string(test.server->port()) +
                     ": Address already in use");
}

}  // namespace openefs::control
