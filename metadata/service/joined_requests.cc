#include "metadata/service/joined_requests.h"

#include <utility>

#include "common/check.h"
#include "common/crc64.h"
#include "metadata/ops/fingerprint.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

// A retried WRITE that comes with a blob of its own is no copy here, although the state machine
// will answer it as one: the state machine has to see every blob, or nobody collects it.
uint64_t Likeness(const pb::SegmentRequest& request) {
  uint64_t likeness = request.has_travel() ? Crc64(request.travel().SerializeAsString()) : 0;
  likeness += request.slot().may_be_resent() ? 1 : 0;  // its entry keeps the results for longer
  for (const pb::Operation& operation : request.operations()) {
    likeness = Crc64(Fingerprint(request.credentials(), operation), likeness);
    const pb::BlobId& blob = operation.write_commit().blob().id();
    likeness = Crc64(blob.low(), Crc64(blob.high(), likeness));
  }
  return likeness;
}

}  // namespace

std::string JoinedRequests::KeyOf(const pb::SegmentRequest& request) {
  const pb::SlotRef& slot = request.slot();
  std::string key = slot.session_id();
  key += EncodeU64(static_cast<uint64_t>(slot.slot()) << 32 | slot.sequence_id());
  key += EncodeU64(request.first_operation_index());
  key += EncodeU64(slot.checksum());
  return key;
}

JoinedRequests::Outcome JoinedRequests::Join(const std::string& key,
                                             const pb::SegmentRequest& request,
                                             SegmentCallback& done) {
  const uint64_t likeness = Likeness(request);
  MutexLock lock(mu_);
  auto [it, first] = entries_.try_emplace(key);
  Entry& entry = it->second;
  if (first) entry.likeness = likeness;
  if (entry.likeness != likeness || entry.waiting.size() >= kMaxCopies) return Outcome::kOther;
  entry.waiting.push_back(std::move(done));
  return first ? Outcome::kFirst : Outcome::kJoined;
}

std::vector<SegmentCallback> JoinedRequests::Take(const std::string& key) {
  MutexLock lock(mu_);
  auto it = entries_.find(key);
  OPENEFS_CHECK(it != entries_.end());
  std::vector<SegmentCallback> waiting = std::move(it->second.waiting);
  entries_.erase(it);
  return waiting;
}

bool JoinedRequests::InFlight(const std::string& key) const {
  MutexLock lock(mu_);
  return entries_.contains(key);
}

size_t JoinedRequests::size() const {
  MutexLock lock(mu_);
  return entries_.size();
}

}  // namespace openefs::metadata
