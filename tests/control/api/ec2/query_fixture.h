// Signed-in clients of EC2 and STS, as their forms and answers travel.
#pragma once

#include <catch2/catch.hpp>
#include <map>
#include <string>

#include "control/api/query.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {

struct QueryFixture : EfsFixture {
  using Fields = std::multimap<std::string, std::string>;

  HttpResponse Ask(const std::string& service, const std::string& action, Fields fields) {
    const Protocol protocol = service == "ec2" ? Protocol::kEc2 : Protocol::kQuery;
    fields.emplace("Action", action);
    const ApiResult result = RunQuery(protocol, fields, caller, services);
    const auto* reply = std::get_if<ApiReply>(&result);
    return reply != nullptr ? RenderQuery(protocol, action, *reply, "id")
                            : RenderError(protocol, std::get<ApiError>(result), "id");
  }

  // The answer of EC2; a failure of the test if it is an error.
  std::string Ec2(const std::string& action, const Fields& fields = {}) {
    const HttpResponse response = Ask("ec2", action, fields);
    INFO(response.body);
    CHECK(response.status == 200);
    return response.body;
  }
  // The code of its error; the whole answer if it is none.
  std::string Ec2Error(const std::string& action, const Fields& fields = {}) {
    const HttpResponse response = Ask("ec2", action, fields);
    CHECK(response.status >= 400);
    return Between(response.body, "<Code>", "</Code>");
  }

  static std::string Between(const std::string& text, const std::string& begin,
                             const std::string& end) {
    const size_t from = text.find(begin);
    if (from == std::string::npos) return text;
    const size_t start = from + begin.size();
    return text.substr(start, text.find(end, start) - start);
  }
  static size_t Items(const std::string& text, const std::string& element) {
    size_t count = 0;
    const std::string mark = "<" + element + ">";
    for (size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 1)) {
      ++count;
    }
    return count;
  }
};

}  // namespace openefs::control
