#include "cli/cluster/place_progress.h"

#include <chrono>
#include <cstdio>
#include <thread>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "control/cluster/repair/deletion_guard.h"
#include "control/core/records/system_client.h"

namespace openefs::cli {
namespace {

constexpr auto kLookEvery = std::chrono::seconds(1);
constexpr int64_t kPatienceMs = 60'000;
constexpr int64_t kTellEveryMs = 5'000;

std::string Duration(int64_t seconds) {
  if (seconds < 120) return absl::StrCat(seconds, " s");
  if (seconds < 2 * 3600) return absl::StrCat(seconds / 60, " min");
  return absl::StrCat(seconds / 3600, " h");
}

// Tells how many places are left, with the time that the rest will take if it goes on as so far.
class Progress {
 public:
  void Show(uint32_t left) {
    const int64_t now_ms = SystemClock::Get()->MonotonicMs();
    if (most_ < left) {
      most_ = left;
      began_ms_ = now_ms;
    }
    if (left == shown_ || (left != 0 && now_ms < shown_ms_ + kTellEveryMs)) return;
    shown_ = left;
    shown_ms_ = now_ms;
    const uint32_t done = most_ - left;
    std::string rest;
    if (done > 0 && left > 0) {
      const int64_t left_ms = (now_ms - began_ms_) * left / done;
      rest = absl::StrCat(", done in about ", Duration(left_ms / 1000 + 1));
    }
    std::printf("%u of %u slots left%s\n", left, most_, rest.c_str());
    std::fflush(stdout);
  }

 private:
  uint32_t most_ = 0;
  int64_t began_ms_ = 0;
  uint32_t shown_ = 0;
  int64_t shown_ms_ = INT64_MIN / 2;
};

bool IsDeletionHeld(metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  const absl::StatusOr<control::HeldDeletion> held = control::ReadHeldDeletion(records);
  return held.ok() && held->AwaitsApproval();
}

}  // namespace

absl::Status WaitForPlaces(
    metadata::MetadataClient& client,
    const std::function<absl::StatusOr<uint32_t>(const pb::ClusterMap&)>& left,
    bool shows_progress) {
  Progress progress;
  bool has_told_of_hold = false;
  int64_t heard_ms = SystemClock::Get()->MonotonicMs();
  while (true) {
    const absl::StatusOr<pb::ClusterState> state = control::GetClusterState(client);
    const int64_t now_ms = SystemClock::Get()->MonotonicMs();
    if (!state.ok() && now_ms > heard_ms + kPatienceMs) return state.status();
    if (state.ok()) {
      heard_ms = now_ms;
      const absl::StatusOr<uint32_t> places = left(state->map());
      if (!places.ok()) return places.status();
      if (shows_progress) progress.Show(*places);
      if (*places == 0) return absl::OkStatus();
      if (!has_told_of_hold && IsDeletionHeld(client)) {
        has_told_of_hold = true;
        std::fputs("Rebalancing waits while a deletion is held; see `openefs cluster status`.\n",
                   stderr);
      }
    }
    std::this_thread::sleep_for(kLookEvery);
  }
}

}  // namespace openefs::cli
