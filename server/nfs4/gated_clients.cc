#include "server/nfs4/gated_clients.h"

#include <thread>
#include <utility>

#include "common/random.h"

namespace openefs::nfs4 {
namespace {

absl::Status Stopped() { return absl::CancelledError("the front-end has stopped"); }

}  // namespace

bool CallGate::Enter() {
  if ((state_.fetch_add(1, std::memory_order_acquire) & kClosed) == 0) return true;
  Leave();
  return false;
}

void CallGate::Close() {
  state_.fetch_or(kClosed, std::memory_order_acq_rel);
  while (state_.load(std::memory_order_acquire) != kClosed) std::this_thread::yield();
}

GatedMetadata::GatedMetadata(metadata::MetadataClient* client, CallGate* gate)
    : client_(client), gate_(gate), front_end_(SystemRandom::Get()->Next64() | 1) {}

void GatedMetadata::Execute(std::unique_ptr<pb::SegmentRequest> request,
                            metadata::SegmentCallback done) {
  if (!gate_->Enter()) return done(Stopped());
  request->set_front_end(front_end_);
  client_->Execute(std::move(request), std::move(done));
  gate_->Leave();
}

GroupId GatedMetadata::GroupOf(FileSystemId fs_id) const {
  if (!gate_->Enter()) return MetadataClient::GroupOf(fs_id);
  const GroupId group = client_->GroupOf(fs_id);
  gate_->Leave();
  return group;
}

void GatedBlobs::SetClusterMap(std::shared_ptr<const pb::ClusterMap> map) {
  if (!gate_->Enter()) return;
  client_->SetClusterMap(std::move(map));
  gate_->Leave();
}

void GatedBlobs::SetTime(int64_t cluster_ms) {
  if (!gate_->Enter()) return;
  client_->SetTime(cluster_ms);
  gate_->Leave();
}

void GatedBlobs::Write(BufferList bytes, datastore::BlobTarget target,
                       absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) {
  if (!gate_->Enter()) return done(Stopped());
  client_->Write(std::move(bytes), std::move(target), std::move(done));
  gate_->Leave();
}

void GatedBlobs::Read(datastore::BlobRange range,
                      absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) {
  if (!gate_->Enter()) return done(Stopped());
  client_->Read(std::move(range), std::move(done));
  gate_->Leave();
}

void GatedBlobs::Prefetch(datastore::BlobRange range) {
  if (!gate_->Enter()) return;
  client_->Prefetch(std::move(range));
  gate_->Leave();
}

GatedBlobs::Presence GatedBlobs::PresenceOf(const BlobId& blob, uint32_t offset) {
  if (!gate_->Enter()) return Presence::kAbsent;
  const Presence presence = client_->PresenceOf(blob, offset);
  gate_->Leave();
  return presence;
}

void GatedBlobs::Delete(std::vector<BlobId>, absl::AnyInvocable<void(absl::Status)> done) {
  done(absl::PermissionDeniedError("only the metadata knows which blobs are garbage"));
}

void GatedBlobs::Repair(BlobId id, uint32_t blob_length, uint32_t mask,
                        absl::AnyInvocable<void(absl::StatusOr<uint32_t>)> done) {
  if (!gate_->Enter()) return done(Stopped());
  client_->Repair(id, blob_length, mask, std::move(done));
  gate_->Leave();
}

}  // namespace openefs::nfs4
