// The files of the console (control/api/console), which are part of the program. They are for
// everybody: whoever opens them has proved nothing, and the page signs its requests like any other
// client.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "control/web/http/http.h"

namespace openefs::control {

struct ConsoleFile {
  std::string_view name;  // "main.js"
  std::string_view content;
};
// All there are. The build writes the code of this function (cmake/Console.cmake).
const std::vector<ConsoleFile>& ConsoleFiles();

// Nothing: the request is for the API.
std::optional<HttpResponse> AnswerForConsole(const HttpRequest& request);

}  // namespace openefs::control
