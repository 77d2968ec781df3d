#include "metadata/service/live_check.h"

#include <algorithm>
#include <utility>

#include "common/random.h"
#include "common/text.h"
#include "metadata/fsck/yielding_snapshot.h"

namespace openefs::metadata {
namespace {

// Iterators are closed about four times in a second of work.
constexpr uint64_t kPacesPerYield = 128;

void Fill(CheckReport report, pb::StoreCheckStatus* status) {
  status->set_rows(report.rows);
  status->set_applied_index(report.applied_index);
  status->set_file_systems(report.file_systems);
  status->set_partial_file_systems(report.partial_file_systems);
  status->set_inodes(report.inodes);
  status->set_entries(report.entries);
  status->set_extents(report.extents);
  status->set_blobs(report.blobs);
  status->set_clients(report.clients);
  status->set_states(report.states);
  status->set_lock_ranges(report.lock_ranges);
  status->set_complete(report.complete);
  if (!report.failure.empty()) status->set_failure(ToValidUtf8(report.failure));
  status->set_problem_count(report.problem_count);
  for (const std::string& problem : report.problems) status->add_problems(ToValidUtf8(problem));
}

}  // namespace

absl::StatusOr<pb::StoreCheckStatus> LiveCheck::Begin(TakeSnapshot take, CheckOptions options) {
  MutexLock thread_lock(thread_mu_);
  pb::StoreCheckStatus begun;
  {
    MutexLock lock(mu_);
    if (pacer_.Stopped()) return absl::UnavailableError("this node is stopping");
    if (status_.running()) return absl::FailedPreconditionError("a check is running already");
    status_.Clear();
    status_.set_id(SystemRandom::Get()->Next64() | 1);  // never 0, and not one of another run
    status_.set_running(true);
    begun_ms_ = asked_ms_ = clock_->AwakeMs();
    begun = status_;
  }
  if (thread_.joinable()) thread_.join();
  thread_ = std::thread(&LiveCheck::Run, this, take(), std::move(options));
  return begun;
}

absl::StatusOr<pb::StoreCheckStatus> LiveCheck::Ask(uint64_t id) {
  MutexLock lock(mu_);
  if (id == 0 || status_.id() != id) {
    return absl::NotFoundError("unknown check: the node has restarted");
  }
  asked_ms_ = clock_->AwakeMs();
  return status_;
}

void LiveCheck::Stop() {
  pacer_.Stop();
  MutexLock thread_lock(thread_mu_);
  if (thread_.joinable()) thread_.join();
}

void LiveCheck::Run(std::unique_ptr<KvSnapshot> snapshot, CheckOptions options) {
  working_since_ns_ = clock_->MonotonicNs();
  YieldingSnapshot view(snapshot.get());
  uint64_t paces = 0;
  options.pace = [&](uint64_t rows) {
    if (++paces % kPacesPerYield == 0) view.Yield();
    return Pace(rows, !options.has_room || options.has_room());
  };
  CheckReport report = CheckStore(view, options);
  snapshot.reset();
  MutexLock lock(mu_);
  Fill(std::move(report), &status_);
  status_.set_running(false);
}

bool LiveCheck::Pace(uint64_t rows, bool has_room) {
  {
    MutexLock lock(mu_);
    status_.set_rows(rows);
    const int64_t now_ms = clock_->AwakeMs();
    if (now_ms - asked_ms_ > kCheckAbandonedMs) {
      status_.set_failure("the check was stopped, because nobody asked for its result");
    } else if (!has_room && now_ms - begun_ms_ > kCheckHarmlessMs) {
      status_.set_failure("the check was stopped, because the disk is low on space");
    }
    if (!status_.failure().empty()) return false;
  }
  const bool goes_on =
      pacer_.Spend(static_cast<uint64_t>(clock_->MonotonicNs() - working_since_ns_));
  working_since_ns_ = clock_->MonotonicNs();
  return goes_on;
}

}  // namespace openefs::metadata
