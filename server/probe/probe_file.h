// The scratch file of one NFS probe. It belongs to no file system, so no client, listing, quota or
// snapshot can see it, and only this object remembers its extents.
#pragma once

#include <atomic>
#include <memory>

#include "metadata/client/metadata_client.h"
#include "proto/metadata.pb.h"

namespace openefs::nfs4 {

// Takes batches of PUTFH and one WRITE or READ, one at a time. WRITEs append, and READs return all.
//
// The second operation goes to the metadata alone. The leader treats it like any other: it checks
// for space and replicates a commit, or confirms its leadership for a read. Then it finds no
// current file, and queues a commit's blob for garbage collection. Only that last answer is
// replaced here.
class ProbeFile final : public metadata::MetadataClient {
 public:
  // Both outlive it. `in_call` is true from a call to the metadata until one is answered.
  ProbeFile(metadata::MetadataClient* metadata, std::atomic<bool>* in_call)
      : metadata_(metadata), in_call_(in_call) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override;

 private:
  pb::OperationResult Apply(const pb::Operation& operation);

  metadata::MetadataClient* const metadata_;
  std::atomic<bool>* const in_call_;
  pb::ReadPlanResult extents_;
};

}  // namespace openefs::nfs4
