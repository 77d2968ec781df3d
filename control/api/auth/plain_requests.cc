#include "control/api/auth/plain_requests.h"

#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {

void PlainRequests::Note(const Caller& caller) {
  const int64_t minute = clock_->MonotonicMs() / 60'000;
  if (minute_.exchange(minute) == minute) return;
  pb::RefusedPlainRequest refused;
  refused.set_time_ms(static_cast<uint64_t>(clock_->WallMs()));
  refused.set_address(caller.address);
  refused.set_access_key(caller.access_key);
  metadata::RecordChange change;
  change.Put(efs_keys::RefusedPlainRequest(), refused.SerializeAsString());
  records_->Change(change).IgnoreError();  // the log has the refusal too
}

}  // namespace openefs::control
