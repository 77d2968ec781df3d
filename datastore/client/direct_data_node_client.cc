#include <string>
#include <utility>

#include "datastore/client/data_node_client.h"
#include "datastore/node/data_node.h"

namespace openefs::datastore {
namespace {

class DirectDataNodeClient final : public DataNodeClient {
 public:
  DirectDataNodeClient(DataNode* node, std::string store_id)
      : node_(node), store_id_(std::move(store_id)) {}

  void Put(FragmentId id, BufferList bytes, const Requester& requester,
           absl::AnyInvocable<void(absl::Status)> done) override {
    if (absl::Status other = CheckStore(*node_, store_id_); !other.ok()) return done(other);
    node_->Put(id, std::move(bytes), requester, std::move(done));
  }
  void Get(FragmentId id, uint32_t offset, uint32_t length, const Requester& requester,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override {
    if (absl::Status other = CheckStore(*node_, store_id_); !other.ok()) return done(other);
    node_->Get(id, offset, length, requester, std::move(done));
  }
  void Delete(std::vector<FragmentId> ids, absl::AnyInvocable<void(absl::Status)> done) override {
    if (absl::Status other = CheckStore(*node_, store_id_); !other.ok()) return done(other);
    node_->Delete(std::move(ids), std::move(done));
  }
  void DeleteLeft(std::vector<FragmentId> ids, uint64_t membership,
                  absl::AnyInvocable<void(absl::Status)> done) override {
    if (absl::Status other = CheckStore(*node_, store_id_); !other.ok()) return done(other);
    node_->DeleteLeft(std::move(ids), membership, std::move(done));
  }
  void Adopt(pb::AdoptPlacesRequest request, absl::AnyInvocable<void(absl::Status)> done) override {
    if (absl::Status other = CheckStore(*node_, store_id_); !other.ok()) return done(other);
    done(node_->Adopt(request));
  }
  void List(pb::ListFragmentsRequest request,
            absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)> done) override {
    if (absl::Status other = CheckStore(*node_, store_id_); !other.ok()) return done(other);
    done(node_->List(request));
  }
  void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)> done) override {
    if (absl::Status other = CheckStore(*node_, store_id_); !other.ok()) return done(other);
    done(node_->Status());
  }

 private:
  DataNode* const node_;
  const std::string store_id_;
};

}  // namespace

std::unique_ptr<DataNodeClient> MakeDirectDataNodeClient(DataNode* node, std::string store_id) {
  return std::make_unique<DirectDataNodeClient>(node, std::move(store_id));
}

}  // namespace openefs::datastore
