#include "control/api/console.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/crypto/sha256.h"
#include "control/web/http/uri.h"

namespace openefs::control {
namespace {

constexpr std::string_view kFolder = "/console/";
constexpr std::string_view kFirstPage = "index.html";

// The page runs its own scripts only, talks to this server only, and nobody can put it into a frame
// to have his visitors click on it.
constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const char* TypeOf(std::string_view name) {
  if (name.ends_with(".html")) return "text/html; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".svg")) return "image/svg+xml";
  if (name.ends_with(".woff2")) return "font/woff2";
  return "text/plain; charset=utf-8";
}

struct Page {
  std::string_view content;
  std::string tag;  // another one for other content
};

const Page* FindPage(std::string_view name) {
  static const auto* pages = [] {
    auto* made = new std::map<std::string_view, Page>;
    for (const ConsoleFile& file : ConsoleFiles()) {
      const std::string hash = Sha256Hex(file.content);
      (*made)[file.name] = {file.content, absl::StrCat("\"", hash.substr(0, 32), "\"")};
    }
    return made;
  }();
  const auto found = pages->find(name);
  return found == pages->end() ? nullptr : &found->second;
}

HttpResponse Redirect() { return {303, {{"Location", std::string(kFolder)}}, ""}; }

// Whoever can change the sign-in page on its way gets the secret key.
HttpResponse RequireTls(const HttpRequest& request) {
  const std::string* host = request.Header("host");
  const auto fits_host = [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("-.:[]", c);
  };
  // Behind a proxy that does not say so, the browser may be using TLS already.
  const bool redirects = !request.proxied && host != nullptr && !host->empty() &&
                         std::ranges::all_of(*host, fits_host);
  HttpResponse response{403,
                        {{"Content-Type", "text/plain; charset=utf-8"}},
                        "The console needs https://. A proxy that ends TLS must be listed in "
                        "api_proxies, and send X-Forwarded-Proto: https.\n"};
  if (!redirects) return response;
  response.status = 303;
  response.headers.emplace_back("Location", absl::StrCat("https://", *host, std::string(kFolder)));
  return response;
}

// Browsers keep the files but ask each time whether they are still the same, so that nobody has
// half of an old console after an upgrade.
HttpResponse Serve(const HttpRequest& request, std::string_view name) {
  const Page* page = FindPage(name);
  if (page == nullptr) {
    return {404, {{"Content-Type", "text/plain; charset=utf-8"}}, "There is no such page.\n"};
  }
  HttpResponse response{200,
                        {{"Cache-Control", "no-cache"},
                         {"ETag", page->tag},
                         {"Content-Security-Policy", kPolicy},
                         {"X-Content-Type-Options", "nosniff"},
                         {"Referrer-Policy", "no-referrer"}},
                        ""};
  const std::string* known = request.Header("if-none-match");
  if (known != nullptr && *known == page->tag) {
    response.status = 304;
    return response;
  }
  response.headers.emplace_back("Content-Type", TypeOf(name));
  response.body = page->content;
  return response;
}

}  // namespace

std::optional<HttpResponse> AnswerForConsole(const HttpRequest& request) {
  if (request.method != "GET" && request.method != "HEAD") return std::nullopt;
  std::string_view path = PathOf(request.target);
  // A person who types the address of the server. Clients of the API sign what they ask.
  const bool visitor = path == "/" && request.Header("authorization") == nullptr;
  const bool is_entrance = visitor || path == "/console";
  if (!is_entrance && !path.starts_with(kFolder)) return std::nullopt;
  if (request.exposed) return RequireTls(request);
  if (is_entrance) return Redirect();
  path.remove_prefix(kFolder.size());
  return Serve(request, path.empty() ? kFirstPage : path);
}

}  // namespace openefs::control
