#include "datastore/client/map_refresh.h"

#include <atomic>
#include <cstdint>
#include <utility>

namespace openefs::datastore {
namespace {

// The caller holds a slot of an NFS client, so it does not wait out an election.
constexpr int64_t kMapRefreshPatienceMs = 1'000;

class MapRefresh final : public Operation {
 public:
  MapRefresh(std::shared_ptr<ClientContext> context, absl::AnyInvocable<void()> then)
      : context_(std::move(context)), then_(std::move(then)) {}

  void Wake() override {
    if (context_->stopping() || NowMs() >= deadline_ms_) Finish();
  }

  void Finish() {
    if (finished_.exchange(true)) return;
    std::exchange(then_, nullptr)();
    context_->End(this);
  }

 private:
  const std::shared_ptr<ClientContext> context_;
  const int64_t deadline_ms_ = NowMs() + kMapRefreshPatienceMs;
  std::atomic<bool> finished_ = false;
  absl::AnyInvocable<void()> then_;  // of whoever sets `finished_`
};

}  // namespace

void AfterMapRefresh(const std::shared_ptr<ClientContext>& context,
                     absl::AnyInvocable<void()> then) {
  const auto refresh = std::make_shared<MapRefresh>(context, std::move(then));
  context->Begin(refresh);
  context->WakeAfter(kMapRefreshPatienceMs + 1, refresh);
  context->RefreshMap([refresh](bool) { refresh->Finish(); });
}

}  // namespace openefs::datastore
