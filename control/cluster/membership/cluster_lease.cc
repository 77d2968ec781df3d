#include "control/cluster/membership/cluster_lease.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/random.h"
#include "control/core/records/system_client.h"
#include "metadata/contract/features.h"

namespace openefs::control {
namespace {

constexpr size_t kHolderBytes = 16;
// Longer than the cluster takes to elect a leader, which its holder may cause.
constexpr uint32_t kLeaseMs = 30'000;
constexpr int64_t kRenewMs = 5'000;
constexpr int64_t kAskAgainMs = 500;

}  // namespace

ClusterLease::ClusterLease(metadata::MetadataClient* client, std::string name, std::string holder)
    : client_(client), name_(std::move(name)), holder_(std::move(holder)) {}

absl::StatusOr<bool> ClusterLease::Renew(uint32_t lease_ms) {
  pb::Operation acquire;
  acquire.mutable_acquire_job_lease()->set_job(name_);
  acquire.mutable_acquire_job_lease()->set_holder(holder_);
  acquire.mutable_acquire_job_lease()->set_known_rules(metadata::kKnownRules);
  acquire.mutable_acquire_job_lease()->set_lease_ms(lease_ms);
  const auto acquired = Execute(*client_, kSystemGroup, std::move(acquire));
  if (!acquired.ok()) return acquired.status();
  return acquired->job_lease().acquired();
}

absl::StatusOr<std::unique_ptr<ClusterLease>> ClusterLease::Take(metadata::MetadataClient* client,
                                                                 const std::string& name,
                                                                 int64_t patience_ms) {
  std::unique_ptr<ClusterLease> lease(
      new ClusterLease(client, name, SystemRandom::Get()->Bytes(kHolderBytes)));
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + patience_ms;
  while (true) {
    const absl::StatusOr<bool> ours = lease->Renew(kLeaseMs);
    if (!ours.ok()) return ours.status();
    if (*ours) break;
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::DeadlineExceededError(
          absl::StrCat("another host has been at it for ", patience_ms / 1'000, " s"));
    }
    lease->worker_.signal()->Sleep(kAskAgainMs);
  }
  lease->worker_.StartEvery("cluster-lease", kRenewMs, [self = lease.get()] {
    (void)self->Renew(kLeaseMs);  // or the next time
  });
  return lease;
}

absl::Status ClusterLease::Confirm() {
  const absl::StatusOr<bool> ours = Renew(kLeaseMs);
  if (!ours.ok() || *ours) return ours.status();
  return absl::AbortedError("this host was silent for too long, and another one has its turn now");
}

ClusterLease::~ClusterLease() {
  if (!worker_.Stop()) return;  // it never had it
  (void)Renew(1);               // over in a moment; if nobody hears it, by itself
}

}  // namespace openefs::control
