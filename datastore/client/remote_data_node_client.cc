#include <string>
#include <utility>

#include "common/blob_ids.h"
#include "common/calls/channel.h"
#include "common/crc32c.h"
#include "datastore/client/data_node_client.h"
#include "datastore/codes/stripe.h"

namespace openefs::datastore {
namespace {

using calls::Message;
using calls::Method;

// Longer than a busy disk takes for a group commit; a node that is dead is noticed by its
// connection, or by the cluster map, long before.
constexpr int64_t kWriteTimeoutMs = 10'000;
constexpr int64_t kReadTimeoutMs = 10'000;
// A page of the index, read from disk.
constexpr int64_t kListTimeoutMs = 30'000;

void SetId(const FragmentId& id, pb::FragmentId* out) {
  *out->mutable_blob() = ToProto(id.blob);
  out->set_index(id.index);
}

void SetRequester(const Requester& requester, pb::Requester* out) {
  out->set_fs_id(requester.file_system);
  out->set_client(requester.client);
  out->set_traffic_class(static_cast<uint32_t>(requester.traffic_class));
  out->set_file_system_below_guarantee(requester.below_guarantee.file_system);
  out->set_access_point_below_guarantee(requester.below_guarantee.access_point);
}

// A channel that has too much under way says RESOURCE_EXHAUSTED, as a full data node does. But the
// one is busy and the other is full.
absl::Status Meaning(const absl::Status& status) {
  if (!absl::IsResourceExhausted(status) || !calls::WasNotSent(status)) return status;
  return absl::UnavailableError(status.message());
}

// Only the status matters.
calls::ReplyCallback StatusOnly(absl::AnyInvocable<void(absl::Status)> done) {
  return [done = std::move(done)](absl::StatusOr<Message> reply) mutable {
    done(Meaning(reply.status()));
  };
}

template <typename Response>
calls::ReplyCallback Decoded(absl::AnyInvocable<void(absl::StatusOr<Response>)> done) {
  return [done = std::move(done)](absl::StatusOr<Message> reply) mutable {
    if (!reply.ok()) return done(reply.status());
    Response response;
    if (!response.ParseFromString(reply->header)) {
      return done(absl::UnavailableError("malformed answer of a data node"));
    }
    done(std::move(response));
  };
}

// The payload in one piece: it is, unless the transport has cut it.
Buffer Whole(BufferList payload) {
  if (payload.empty()) return Buffer();
  if (payload.size() == 1) return std::move(payload.front());
  return Joined(payload);
}

absl::StatusOr<Buffer> CheckedBytes(absl::StatusOr<Message> reply) {
  if (!reply.ok()) return reply.status();
  pb::GetFragmentResponse header;
  Buffer bytes = Whole(std::move(reply->payload));
  if (!header.ParseFromString(reply->header) || Crc32c(bytes.view()) != header.crc32c()) {
    return absl::UnavailableError("fragment corrupted in transit");
  }
  return bytes;
}

class RemoteDataNodeClient final : public DataNodeClient {
 public:
  RemoteDataNodeClient(std::shared_ptr<calls::Channel> channel, std::string store_id)
      : channel_(std::move(channel)), store_id_(std::move(store_id)) {}

  void Put(FragmentId id, BufferList bytes, const Requester& requester,
           absl::AnyInvocable<void(absl::Status)> done) override {
    pb::PutFragmentRequest header;
    header.set_store_id(store_id_);
    SetId(id, header.mutable_fragment());
    SetRequester(requester, header.mutable_requester());
    header.set_crc32c(Crc32c(bytes));
    channel_->Call(Method::kPutFragment, {header.SerializeAsString(), std::move(bytes)},
                   kWriteTimeoutMs, StatusOnly(std::move(done)));
  }

  void Get(FragmentId id, uint32_t offset, uint32_t length, const Requester& requester,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override {
    pb::GetFragmentRequest header;
    header.set_store_id(store_id_);
    SetId(id, header.mutable_fragment());
    SetRequester(requester, header.mutable_requester());
    header.set_offset(offset);
    header.set_length(length);
    channel_->Call(Method::kGetFragment, {header.SerializeAsString(), {}}, kReadTimeoutMs,
                   [done = std::move(done)](absl::StatusOr<Message> reply) mutable {
                     done(CheckedBytes(std::move(reply)));
                   });
  }

  void Delete(std::vector<FragmentId> ids, absl::AnyInvocable<void(absl::Status)> done) override {
    pb::DeleteFragmentsRequest header;
    header.set_store_id(store_id_);
    for (const FragmentId& id : ids) SetId(id, header.add_fragments());
    channel_->Call(Method::kDeleteFragments, {header.SerializeAsString(), {}}, kWriteTimeoutMs,
                   StatusOnly(std::move(done)));
  }

  void DeleteLeft(std::vector<FragmentId> ids, uint64_t membership,
                  absl::AnyInvocable<void(absl::Status)> done) override {
    pb::DeleteFragmentsRequest header;
    header.set_store_id(store_id_);
    header.set_membership(membership);
    for (const FragmentId& id : ids) SetId(id, header.add_fragments());
    channel_->Call(Method::kDeleteFragments, {header.SerializeAsString(), {}}, kWriteTimeoutMs,
                   StatusOnly(std::move(done)));
  }

  void Adopt(pb::AdoptPlacesRequest request, absl::AnyInvocable<void(absl::Status)> done) override {
    request.set_store_id(store_id_);
    channel_->Call(Method::kAdoptPlaces, {request.SerializeAsString(), {}}, kWriteTimeoutMs,
                   StatusOnly(std::move(done)));
  }

  void List(pb::ListFragmentsRequest request,
            absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)> done) override {
    request.set_store_id(store_id_);
    channel_->Call(Method::kListFragments, {request.SerializeAsString(), {}}, kListTimeoutMs,
                   Decoded<pb::ListFragmentsResponse>(std::move(done)));
  }

  void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)> done) override {
    pb::DataNodeStatusRequest header;
    header.set_store_id(store_id_);
    channel_->Call(Method::kDataNodeStatus, {header.SerializeAsString(), {}}, kReadTimeoutMs,
                   Decoded<pb::DataNodeStatus>(std::move(done)));
  }

 private:
  const std::shared_ptr<calls::Channel> channel_;
  const std::string store_id_;
};

}  // namespace

std::unique_ptr<DataNodeClient> MakeRemoteDataNodeClient(std::shared_ptr<calls::Channel> channel,
                                                         std::string store_id) {
  return std::make_unique<RemoteDataNodeClient>(std::move(channel), std::move(store_id));
}

}  // namespace openefs::datastore
