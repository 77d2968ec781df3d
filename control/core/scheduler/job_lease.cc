#include "control/core/scheduler/job_lease.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "metadata/client/refusal.h"
#include "metadata/contract/features.h"

namespace openefs::control {
namespace {

// Processes that join together race for the same slot. The last ones join at their next poll.
constexpr int kSlotAttempts = 4;

}  // namespace

JobLease::JobLease(Options options, metadata::MetadataClient* metadata,
                   std::shared_ptr<StopSignal> signal)
    : options_(std::move(options)), metadata_(metadata), signal_(std::move(signal)) {}

// Leases count from before the request, so this process never trusts one for longer than the
// metadata service does.
absl::StatusOr<std::optional<JobPartition>> JobLease::Hold(int64_t now_ms, bool needs_workers) {
  // Workers stay through short gaps in the backlog, since they take as long to come back.
  if (needs_workers && options_.partitioned) recruit_until_ms_ = now_ms + options_.lease_ms / 2;
  const bool recruits = leads_ && now_ms < recruit_until_ms_;
  if (std::exchange(recruits_, recruits) == recruits && now_ms < renew_at_ms_) return Partition();
  renew_at_ms_ = now_ms;
  if (absl::Status renewed = Renew(); !renewed.ok()) return renewed;
  if (slot_.has_value()) {
    renew_at_ms_ += options_.lease_ms / 8;  // also to see who has joined or left
  } else if (leads_) {
    renew_at_ms_ += options_.lease_ms / 2;
  }
  return Partition();
}

absl::Status JobLease::Renew() {
  if (leads_) slot_ = recruits_ ? std::optional<uint32_t>(0) : std::nullopt;
  absl::Status status = Acquire();
  for (int attempt = 0; attempt < kSlotAttempts && status.ok(); ++attempt) {
    if (leads_ || slot_.has_value() || !held_by_others_[0]) break;
    slot_ = FreeSlot();
    if (!slot_.has_value()) break;
    status = Acquire();
  }
  return status;
}

// Asks for the job's lease and for `slot_`. A lease of no duration shows whether another process
// holds a slot, and releases the slot if this process does.
absl::Status JobLease::Acquire() {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(kSystemGroup);
  const auto add = [&](const std::string& name, int64_t lease_ms) {
    pb::AcquireJobLease* acquire = request->add_operations()->mutable_acquire_job_lease();
    acquire->set_job(name);
    acquire->set_holder(options_.holder);
    acquire->set_known_rules(metadata::kKnownRules);
    acquire->set_lease_ms(static_cast<uint32_t>(lease_ms));
  };
  add(options_.job, options_.lease_ms);
  const uint32_t slots = slot_.has_value() ? kSlots : options_.partitioned ? 1 : 0;
  for (uint32_t slot = 0; slot < slots; ++slot) {
    add(absl::StrCat(options_.job, "/", slot), slot == slot_ ? options_.lease_ms / 2 : 0);
  }
  const int asked = request->operations_size();
  const auto response = StopSignal::Wait<absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>>(
      signal_, [&](auto done) { metadata_->Execute(std::move(request), std::move(done)); });
  if (!response.ok()) return response.status();
  const auto& results = (*response)->results();
  if (!results.empty() && results.rbegin()->error() != pb::FS_OK) {
    return metadata::StatusOfRefusal(results.rbegin()->error());
  }
  if (results.size() != asked) return absl::InternalError("results of job leases are missing");
  leads_ = results[0].job_lease().acquired();
  held_by_others_.reset();
  for (int i = 1; i < asked; ++i) held_by_others_[i - 1] = !results[i].job_lease().acquired();
  const bool wanted = leads_ ? slot_ == 0U : held_by_others_.test(0);
  if (slot_.has_value() && (!wanted || held_by_others_[*slot_])) slot_.reset();
  return absl::OkStatus();
}

std::optional<uint32_t> JobLease::FreeSlot() const {
  for (uint32_t slot = 1; slot < kSlots; ++slot) {
    if (!held_by_others_[slot]) return slot;
  }
  return std::nullopt;
}

std::optional<JobPartition> JobLease::Partition() const {
  if (!slot_.has_value()) return leads_ ? std::optional(JobPartition()) : std::nullopt;
  const size_t before = (held_by_others_ << (kSlots - *slot_)).count();
  return JobPartition{static_cast<uint32_t>(before),
                      static_cast<uint32_t>(held_by_others_.count() + 1)};
}

}  // namespace openefs::control
