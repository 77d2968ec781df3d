#include "control/file_systems/bucket/bucket_link.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/text.h"
#include "control/core/records/test_scale.h"
#include "control/file_systems/bucket/bucket_records.h"

namespace openefs::control {
namespace {

constexpr int64_t kTendMs = 1'000;
// Of a control node, so that status knows of an outage before a reader meets it.
constexpr int64_t kIdleProbeMs = 60'000;
constexpr int64_t kReportMs = 20'000;
// A failed request counts as a problem until one succeeds, or nobody has tried for so long.
constexpr int64_t kFailureLifeMs = 60'000;
constexpr size_t kMaxProblemBytes = 500;

// Callers repeat what has failed, so only quick failures are repeated here. An NFS client holds a
// slot while it waits, and sends its request again after a minute.
constexpr S3Patience kFrontEndPatience{
    .retry_ms = 500, .stall_s = 10, .request_ms = 40'000, .is_for_clients = true};
constexpr S3Patience kControlPatience{.retry_ms = 2'000, .stall_s = 20};

absl::Status AsBucketError(const absl::Status& status) {
  return {absl::IsResourceExhausted(status) ? status.code() : absl::StatusCode::kUnavailable,
          absl::StrCat("the bucket cannot be used: ", status.message())};
}

}  // namespace

BucketLink::BucketLink(BucketLinkOptions options, std::function<uint64_t()> cluster_ms)
    : options_(std::move(options)), cluster_ms_(std::move(cluster_ms)) {
  worker_.Start("bucket", PeriodicWorker::kUntilWoken, [this] { return Tend(); });
}

void BucketLink::SetMembership(uint64_t membership) {
  MutexLock lock(mu_);
  if (std::exchange(membership_, membership) != membership) worker_.Wake();
}

absl::StatusOr<std::shared_ptr<const Bucket>> BucketLink::Get(bool writes) const {
  MutexLock lock(mu_);
  if (!health_.ok()) return AsBucketError(absl::UnavailableError(health_.message()));
  if (bucket_ == nullptr || (writes && bucket_membership_ != membership_))
    return absl::UnavailableError("the bucket is not known here yet");
  if (writes && clock_.MonotonicMs() < next_write_ms_) return AsBucketError(write_.status);
  return bucket_;
}

absl::Status BucketLink::CheckIsCurrent(const Bucket& bucket) const {
  const absl::StatusOr<pb::BucketAccess> access = options_.open(worker_.signal());
  if (!access.ok()) return absl::UnavailableError(access.status().message());
  if (bucket.IsAt(access->bucket())) return absl::OkStatus();
  return absl::UnavailableError("the cluster has another bucket now");
}

void BucketLink::NoteRead(BlobId id, const absl::Status& status) {
  if (IsLinkBusy(status)) return;  // it says nothing of the bucket
  MutexLock lock(mu_);
  if (IsArchived(status)) {  // its reader repeats the request until the object is restored
    if (seen_archived_.size() < kMostDamagedObjects && seen_archived_.insert(id).second)
      archived_.push_back(id);
    return;
  }
  const bool is_damaged = absl::IsDataLoss(status);
  read_ = {is_damaged ? absl::OkStatus() : status, clock_.MonotonicMs()};
  is_suspect_ |= !read_.status.ok();
  if (!is_damaged || damaged_.size() >= kMostDamagedObjects || std::ranges::count(damaged_, id) > 0)
    return;
  damaged_.push_back(id);
  Log(LogLevel::kError, "control.bucket.object_damaged", {{"error", status.ToString()}});
}

void BucketLink::NoteWrite(const absl::Status& status) {
  MutexLock lock(mu_);
  const int64_t now_ms = clock_.MonotonicMs();
  write_ = {status, now_ms};
  is_suspect_ |= !status.ok();
  if (status.ok()) {
    write_backoff_.Reset();
    next_write_ms_ = 0;
  } else if (now_ms >= next_write_ms_) {
    next_write_ms_ = now_ms + write_backoff_.NextMs();
  }
}

// One object may fail while the others work, so only the config tells that the bucket is down.
int64_t BucketLink::Tend() {
  uint64_t membership = 0;
  bool needs_probe = false;
  std::shared_ptr<const Bucket> bucket;
  {
    MutexLock lock(mu_);
    membership = membership_;
    needs_probe = std::exchange(is_suspect_, false) || !health_.ok();
    if (bucket_membership_ == membership) bucket = bucket_;
  }
  if (membership == 0) return PeriodicWorker::kUntilWoken;
  needs_probe |= !options_.is_front_end && clock_.MonotonicMs() >= next_probe_ms_;
  if (bucket == nullptr || needs_probe) {
    const absl::Status health =
        bucket == nullptr || HasMoved(*bucket) ? Connect(membership) : Probe(*bucket);
    next_probe_ms_ = clock_.MonotonicMs() + ScaledWaitMs(kIdleProbeMs);
    if (worker_.signal()->Stopped()) return PeriodicWorker::kFinished;
    NoteHealth(health);
  }
  Report();
  return kTendMs;
}

absl::Status BucketLink::Connect(uint64_t membership) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::BucketAccess access, options_.open(worker_.signal()));
  OPENEFS_ASSIGN_OR_RETURN(
      Bucket connected,
      Bucket::Connect(
          access, options_.metadata,
          {worker_.signal(), options_.is_front_end ? kFrontEndPatience : kControlPatience,
           options_.connect, meter_}));
  const auto bucket = std::make_shared<const Bucket>(std::move(connected));
  absl::Status health = Probe(*bucket);
  MutexLock lock(mu_);
  bucket_ = bucket;
  bucket_membership_ = membership;
  health_ = health;
  read_ = write_ = {};
  next_write_ms_ = 0;
  return health;
}

// A command that changes the address may end before it has changed the map.
bool BucketLink::HasMoved(const Bucket& bucket) const {
  return !was_healthy_ && !CheckIsCurrent(bucket).ok();
}

// A front-end may read from an older copy whatever that has.
absl::Status BucketLink::Probe(const Bucket& bucket) const {
  return options_.is_front_end ? bucket.CheckConfig() : bucket.CheckIdentity();
}

void BucketLink::NoteHealth(const absl::Status& health) {
  if (std::exchange(was_healthy_, health.ok()) != health.ok()) {
    Log(health.ok() ? LogLevel::kInfo : LogLevel::kWarning,
        health.ok() ? "control.bucket.up" : "control.bucket.down", {{"error", health.ToString()}});
  }
  MutexLock lock(mu_);
  if (health.ok() && !health_.ok()) {  // the outage explains what has failed
    read_ = write_ = {};
    next_write_ms_ = 0;
    write_backoff_.Reset();
  }
  health_ = health;
}

std::optional<pb::BucketUse::Problem> BucketLink::FindProblem() const {
  MutexLock lock(mu_);
  absl::Status error = health_;
  for (const Outcome& last : {write_, read_}) {
    if (clock_.MonotonicMs() - last.time_ms < kFailureLifeMs) error.Update(last.status);
  }
  if (error.ok()) return std::nullopt;
  pb::BucketUse::Problem problem;
  problem.set_error(ToValidUtf8(std::string(error.message()), kMaxProblemBytes));
  problem.set_time_ms(cluster_ms_());
  problem.set_is_full(absl::IsResourceExhausted(error));
  return problem;
}

void BucketLink::Report() {
  UseReport report{options_.process, FindProblem(), {}, cluster_ms_()};
  {
    MutexLock lock(mu_);
    report.damaged = damaged_;
    report.archived = archived_;
    if (clock_.MonotonicMs() >= next_report_ms_) seen_archived_.clear();
  }
  const bool has_problem = report.problem.has_value();
  const bool is_urgent =
      has_reported_problem_ != has_problem || !report.damaged.empty() || !report.archived.empty();
  const bool has_news = has_problem || !meter_->IsEmpty();
  if (!is_urgent && (!has_news || clock_.MonotonicMs() < next_report_ms_)) return;
  metadata::RecordStore records(options_.metadata, worker_.signal());
  if (!ReportBucketUse(records, *meter_, report).ok()) return;  // the next turn tries again
  next_report_ms_ = clock_.MonotonicMs() + ScaledWaitMs(kReportMs);
  has_reported_problem_ = has_problem;
  MutexLock lock(mu_);
  damaged_.erase(damaged_.begin(), damaged_.begin() + std::ssize(report.damaged));
  archived_.erase(archived_.begin(), archived_.begin() + std::ssize(report.archived));
}

}  // namespace openefs::control
