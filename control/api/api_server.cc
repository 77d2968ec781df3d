#include "control/api/api_server.h"

#include <utility>

#include "control/api/console.h"

namespace openefs::control {
namespace {

constexpr int64_t kGraceMs = 500;
static_assert(kGraceMs < 1'000, "the API stops within a second");

}  // namespace

ApiServer::ApiServer(HttpServerOptions options, const ApiServices& services,
                     const std::vector<ApiAction>& actions)
    : records_(services.records), dispatcher_(&dispatchers_.emplace_back(services, actions)) {
  options.kind_of = [this](const HttpRequest& request) {
    return dispatcher_.load()->ActionOf(request);
  };
  http_ = std::make_unique<HttpServer>(
      std::move(options),
      [this](const HttpRequest& request) {
        auto page = AnswerForConsole(request);
        return page ? *std::move(page) : dispatcher_.load()->Handle(request);
      },
      &services.clock, &services.random);
}

ApiServer::~ApiServer() { Stop(); }

absl::Status ApiServer::Start() { return http_->Start(); }

uint16_t ApiServer::port() const { return http_->port(); }

void ApiServer::Reconfigure(const ApiServices& services, const std::vector<ApiAction>& actions) {
  dispatcher_ = &dispatchers_.emplace_back(services, actions);
}

void ApiServer::Stop() {
  if (http_ == nullptr) return;
  http_->Stop(kGraceMs);
  records_.Stop();  // frees the handlers that still wait, for which the server would wait in turn
  for (Dispatcher& dispatcher : dispatchers_) dispatcher.Stop();
  http_.reset();
}

}  // namespace openefs::control
