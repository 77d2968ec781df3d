// A data node: fragments in append-only segment files, found through a RocksDB index.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/buffer.h"
#include "common/disk/read_depth.h"
#include "common/ids.h"
#include "common/requester.h"
#include "proto/datastore.pb.h"

namespace openefs::calls {
class Server;
}  // namespace openefs::calls

namespace openefs::datastore {

struct DataNodeOptions {
  NodeId node_id = 0;
  std::string az;
  std::string directory;   // formatted if empty
  std::string cluster_id;  // 16 bytes: another cluster's directory is refused
  uint64_t segment_bytes = uint64_t{64} << 20;
  uint64_t reserve_bytes = uint64_t{256} << 20;  // free space below this: RESOURCE_EXHAUSTED
  bool watch_disk = false;  // measure DataNodeStatus.disk_latency_ms, at one sync a second
  // An existing directory for the index, which nodes may share. Empty: it is in `directory`.
  std::string index_directory = {};
  uint32_t read_depth = kHardDiskReadDepth;  // reads that the disk gets at once
};

// Same calls and same promises as DataNodeClient (datastore/client/data_node_client.h).
class DataNode {
 public:
  virtual ~DataNode() = default;  // finishes what is under way

  // 16 random bytes, made when the directory was formatted.
  virtual const std::string& store_id() const = 0;

  virtual void Put(FragmentId id, BufferList bytes, const Requester& requester,
                   absl::AnyInvocable<void(absl::Status)> done) = 0;
  virtual void Get(FragmentId id, uint32_t offset, uint32_t length, const Requester& requester,
                   absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) = 0;
  // The same for bytes that cross a network, with their CRC32C. It is joined from the checksums of
  // the stored blocks, which saves a pass over the bytes. UNAVAILABLE: a put's bytes do not match.
  virtual void PutWithCrc(FragmentId id, BufferList bytes, std::optional<uint32_t> crc32c,
                          const Requester& requester,
                          absl::AnyInvocable<void(absl::Status)> done) = 0;
  using BytesAndCrc = absl::AnyInvocable<void(absl::StatusOr<Buffer>, uint32_t crc32c)>;
  virtual void GetWithCrc(FragmentId id, uint32_t offset, uint32_t length,
                          const Requester& requester, BytesAndCrc done) = 0;
  virtual void Delete(std::vector<FragmentId> ids, absl::AnyInvocable<void(absl::Status)> done) = 0;
  virtual void DeleteLeft(std::vector<FragmentId> ids, uint64_t membership,
                          absl::AnyInvocable<void(absl::Status)> done) = 0;
  virtual absl::Status Adopt(const pb::AdoptPlacesRequest& request) = 0;  // waits for the disk
  virtual absl::StatusOr<pb::ListFragmentsResponse> List(
      const pb::ListFragmentsRequest& request) = 0;
  virtual pb::DataNodeStatus Status() = 0;
};

// One clear error for a directory of another node, cluster or version, or held by another process.
absl::StatusOr<std::unique_ptr<DataNode>> OpenDataNode(DataNodeOptions options);

// Every request names the store it is meant for, and goes through here before it reaches the node.
// FAILED_PRECONDITION: it is meant for another one. What that one has is not known here.
absl::Status CheckStore(const DataNode& node, const std::string& store_id);

// Registers the data node's methods; `node` must outlive the server.
void ServeDataNode(DataNode* node, calls::Server* server);

}  // namespace openefs::datastore
