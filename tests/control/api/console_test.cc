// The console's files as a browser gets them.
#include "control/api/console.h"

#include <catch2/catch.hpp>
#include <string>

#include "tests/control/support/request_text.h"

namespace openefs::control {
namespace {

std::optional<HttpResponse> Get(const std::string& target, const std::string& fields = "") {
  return AnswerForConsole(ParseRequest("GET " + target + " HTTP/1.1\nHost: a\n" + fields));
}

std::string FieldOf(const HttpResponse& response, const std::string& wanted) {
  for (const auto& [name, value] : response.headers) {
    if (name == wanted) return value;
  }
  return "";
}

}  // namespace

TEST_CASE("the console begins with its page, wherever one looks for it", "[api]") {
  for (const char* target : {"/", "/console", "/console?a=b"}) {
    CHECK(Get(target)->status == 303);
    CHECK(FieldOf(*Get(target), "Location") == "/console/");
  }
  const auto page = Get("/console/");
  CHECK(page->status == 200);
  CHECK(page->body.starts_with("<!doctype html>"));
  CHECK(FieldOf(*page, "Content-Type") == "text/html; charset=utf-8");
  CHECK(FieldOf(*page, "Content-Security-Policy").starts_with("default-src 'none'"));
}

TEST_CASE("every file of the console is whole and has a type that browsers accept", "[api]") {
  CHECK(ConsoleFiles().size() > 10);
  for (const ConsoleFile& file : ConsoleFiles()) {
    INFO(file.name);
    const auto response = Get("/console/" + std::string(file.name));
    CHECK(response->status == 200);
    CHECK(response->body.size() == file.content.size());
    CHECK(FieldOf(*response, "Content-Type") != "text/plain; charset=utf-8");
  }
  CHECK(Get("/console/vendor/inter.woff2")->body.starts_with("wOF2"));
}

TEST_CASE("a browser that has the file is told so", "[api]") {
  const std::string tag = FieldOf(*Get("/console/main.js"), "ETag");
  const auto again = Get("/console/main.js", "If-None-Match: " + tag + "\n");
  CHECK(again->status == 304);
  CHECK(again->body.empty());
  CHECK(Get("/console/style.css", "If-None-Match: " + tag + "\n")->status == 200);
}

TEST_CASE("requests for the API are left to it", "[api]") {
  CHECK_FALSE(Get("/", "Authorization: AWS4-HMAC-SHA256 ...\n"));
  CHECK_FALSE(Get("/2015-02-01/file-systems"));
  CHECK_FALSE(Get("/consoles"));
  CHECK_FALSE(AnswerForConsole(ParseRequest("POST /console/ HTTP/1.1\nHost: a\n")));
  CHECK(Get("/console/../do")->status == 404);
}

}  // namespace openefs::control
