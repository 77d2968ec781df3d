// How other roles reach one data node.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/buffer.h"
#include "common/ids.h"
#include "common/requester.h"
#include "proto/datastore.pb.h"

namespace openefs::calls {
class Channel;
}  // namespace openefs::calls

namespace openefs::datastore {

class DataNode;

class DataNodeClient {
 public:
  virtual ~DataNodeClient() = default;

  // All callbacks run exactly once, on any thread, possibly inside the call; they must not block.
  // Any call may end with FAILED_PRECONDITION: another store answers at the node's address. Nothing
  // is known of the one that was meant, neither that it has a fragment nor that it has not.
  // Where puts and gets have to wait for the disk, their requesters take turns.

  // Stores a whole fragment. OK: it is on disk (fsync) and checksummed. Storing the same fragment
  // again with the same bytes is OK; with other bytes ALREADY_EXISTS. RESOURCE_EXHAUSTED: disk
  // full. INTERNAL: the node's disk fails, it will not acknowledge again until it is looked after.
  virtual void Put(FragmentId id, BufferList bytes, const Requester& requester,
                   absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Bytes [offset, offset + length), checked against their CRC32C. NOT_FOUND; DATA_LOSS: corrupt.
  // ABORTED: the disk's queue is too long; try again later.
  virtual void Get(FragmentId id, uint32_t offset, uint32_t length, const Requester& requester,
                   absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) = 0;

  // Forgets fragments; ones it does not have are fine. Durable when done.
  virtual void Delete(std::vector<FragmentId> ids, absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Forgets fragments whose place left the node by `membership` of their placement group. Their
  // blobs live on elsewhere. FAILED_PRECONDITION: the node has adopted a place of the group since.
  virtual void DeleteLeft(std::vector<FragmentId>, uint64_t /*membership*/,
                          absl::AnyInvocable<void(absl::Status)> done) {
    done(absl::UnimplementedError("places do not move here"));
  }

  // The node is about to hold these places. Durable when done.
  virtual void Adopt(pb::AdoptPlacesRequest, absl::AnyInvocable<void(absl::Status)> done) {
    done(absl::UnimplementedError("places do not move here"));
  }

  virtual void List(pb::ListFragmentsRequest request,
                    absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)> done) = 0;
  virtual void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)> done) = 0;
};

// `store_id` is that of the node in the cluster map: whom all requests are meant for.
std::unique_ptr<DataNodeClient> MakeDirectDataNodeClient(DataNode* node, std::string store_id);
std::unique_ptr<DataNodeClient> MakeRemoteDataNodeClient(std::shared_ptr<calls::Channel> channel,
                                                         std::string store_id);

}  // namespace openefs::datastore
