#include "control/health/notices/notifier.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/core/records/draft.h"
#include "control/core/records/test_scale.h"
#include "control/health/notices/channels.h"
#include "control/web/http/http_client.h"
#include "metadata/secrets/notice_settings_record.h"

namespace openefs::control {
namespace {

constexpr int64_t kNoticeRoundMs = 30'000;
constexpr int64_t kAwaitNoticeSettingsMs = 5'000;
constexpr int64_t kNoticeLeaseMs = 3 * kNoticeRoundMs;
// Each that is dead costs a round without a quorum a few seconds.
constexpr int kMostNoticeSenders = 16;
constexpr size_t kMostNoticeCacheBytes = 2 << 20;  // two records

}  // namespace

Notifier::Notifier(metadata::MetadataClient* client, MetadataNodes metadata,
                   ClusterObserver::Connect connect, NotifierOptions options)
    : options_(std::move(options)),
      records_(client, worker_.signal()),
      observer_(client, std::move(metadata), std::move(connect), worker_.signal()),
      lease_({"send_notices", SystemRandom::Get()->Bytes(16), ScaledWaitMs(kNoticeLeaseMs)}, client,
             worker_.signal()) {
  observer_.set_probe_policy({.mode = ProbePolicy::kAwait, .max_age_ms = kNoticeRoundMs});
  const std::string cached = ReadSmallFile(options_.cache_file, kMostNoticeCacheBytes).value_or("");
  if (!cache_.ParseFromString(cached)) cache_.Clear();
  written_ = cache_;
  worker_.Start("notifier", ScaledWaitMs(kAwaitNoticeSettingsMs), [this] {
    if (!cache_.has_settings()) Synchronize().IgnoreError();  // it is tried again
    if (cache_.has_settings()) Watch();
    WriteCacheFile();
    return ScaledWaitMs(cache_.has_settings() ? kNoticeRoundMs : kAwaitNoticeSettingsMs);
  });
}

void Notifier::Watch() {
  const Observation seen = observer_.Observe();
  const TroubleSurvey earlier = std::exchange(last_survey_, SurveyTroubles(seen));
  // An error: the system group cannot decide who sends.
  const absl::StatusOr<bool> has_lease = seen.error.ok() ? HoldLease() : seen.error;
  if (worker_.signal()->Stopped() || !has_lease.value_or(true)) return;
  const auto settings = metadata::OpenNoticeSettings(options_.root_key.get(), cache_.settings());
  if (!settings.ok()) {
    yields_until_ms_ = SystemClock::Get()->MonotonicMs() + ScaledWaitMs(2 * kNoticeLeaseMs);
    return Log(LogLevel::kError, "control.notice_not_sent",
               {{"why", settings.status().ToString()}});
  }
  for (const std::string& channel : ChannelsOf(*settings)) {
    pb::NoticeLedger& ledger = (*cache_.mutable_state()->mutable_ledgers())[channel];
    if (ForgetMendedDisks(last_survey_, ledger)) cache_.set_unsaved(true);
    const Troubles untold = FindUntold(earlier, last_survey_, ledger);
    if (!untold.empty() && MayDeliver(ledger, SystemClock::Get()->WallMs()) &&
        (has_lease.ok() || IsFirstLiveSender()))
      Deliver(*settings, channel, untold);
  }
  if (has_lease.ok() && cache_.unsaved()) Synchronize().IgnoreError();  // it is tried again
}

// Stores what only this node knows, and reads the rest.
absl::Status Notifier::Synchronize() {
  pb::NoticeCache fresh;
  OPENEFS_RETURN_IF_ERROR(Decide(records_, [&](Draft& draft) {
    fresh.Clear();
    const auto settings = draft.Find<pb::SealedNoticeSettings>(metadata::kNoticeSettingsKey);
    if (!settings) return false;
    *fresh.mutable_settings() = *settings;
    pb::NoticeState& state = *fresh.mutable_state();
    state = draft.Find<pb::NoticeState>(metadata::kNoticeStateKey).value_or(pb::NoticeState());
    const std::string& self = options_.api_address;
    const bool joins = !self.empty() && state.senders_size() < kMostNoticeSenders &&
                       std::ranges::count(state.senders(), self) == 0;
    if (joins) state.add_senders(self);
    if (cache_.unsaved()) *state.mutable_ledgers() = cache_.state().ledgers();
    draft.Put(metadata::kNoticeStateKey, state);
    return joins || cache_.unsaved();
  }));
  cache_ = std::move(fresh);
  return absl::OkStatus();
}

// The ledgers are read after the lease is taken, so they have what its last holder has told.
absl::StatusOr<bool> Notifier::HoldLease() {
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  std::optional<JobPartition> held;
  if (now_ms >= yields_until_ms_) {
    OPENEFS_ASSIGN_OR_RETURN(held, lease_.Hold(now_ms, /*needs_workers=*/false));
  }
  OPENEFS_RETURN_IF_ERROR(Synchronize());
  return held.has_value();
}

bool Notifier::IsFirstLiveSender() const {
  HttpRequest request;
  request.method = "GET";
  request.target = "/console/icon.svg";
  for (const std::string& address : cache_.state().senders()) {
    if (address == options_.api_address) return true;
    if (HttpClient("", worker_.signal()).Send("http://" + address, request).ok()) return false;
  }
  return true;
}

void Notifier::Deliver(const pb::NoticeSettings& settings, const std::string& channel,
                       const Troubles& untold) {
  const Delivery delivery = SendNotice(settings, channel, untold, worker_.signal());
  const bool is_sent = delivery.outcome == Delivery::kSent;
  if (!is_sent && worker_.signal()->Stopped()) return;
  pb::NoticeLedger& ledger = (*cache_.mutable_state()->mutable_ledgers())[channel];
  NoteDelivery(delivery, SystemClock::Get()->WallMs(), ledger);
  cache_.set_unsaved(true);
  if (is_sent) {
    MarkAsTold(untold, ledger);
    return Log(LogLevel::kInfo, "control.notice_sent", {{"channel", channel}});
  }
  Log(LogLevel::kWarning, "control.notice_not_sent",
      {{"channel", channel}, {"why", ledger.error()}});
  // Another host may reach the server.
  if (cache_.state().senders_size() > 1) {
    yields_until_ms_ =
        SystemClock::Get()->MonotonicMs() + ScaledWaitMs(kNoticeLeaseMs + kNoticeRoundMs);
  }
}

void Notifier::WriteCacheFile() {
  if (options_.cache_file.empty() ||
      google::protobuf::util::MessageDifferencer::Equals(cache_, written_))
    return;
  // Notices matter most when this disk is full or lost, so they go on from memory then.
  if (WriteFileDurably(options_.cache_file, cache_.SerializeAsString()).ok()) written_ = cache_;
}

}  // namespace openefs::control
