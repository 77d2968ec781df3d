#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/blob_ids.h"
#include "common/calls/channel.h"
#include "common/limit_use.h"
#include "common/metrics/metrics.h"
#include "common/resource_limits.h"
#include "common/shared_bytes.h"
#include "common/worker_pool.h"
#include "datastore/node/data_node.h"

namespace openefs::datastore {
namespace {

using calls::Message;
using calls::ReplyCallback;

FragmentId IdOf(const pb::FragmentId& id) { return {FromProto(id.blob()), id.index()}; }

// An unknown class counts as the lowest.
Requester RequesterOf(const pb::Requester& one) {
  const uint32_t known = std::min(one.traffic_class(), static_cast<uint32_t>(TrafficClass::kMove));
  return {one.fs_id(),
          one.client(),
          static_cast<TrafficClass>(known),
          {one.file_system_below_guarantee(), one.access_point_below_guarantee()}};
}

// Decodes the header of a request to `node`. False: it is none, or the request is meant for another
// store, and was answered so.
template <typename Header>
bool Decode(const DataNode* node, const Message& request, Header* header, ReplyCallback& reply) {
  const absl::Status status = header->ParseFromString(request.header)
                                  ? CheckStore(*node, header->store_id())
                                  : absl::InvalidArgumentError("malformed request header");
  if (!status.ok()) reply(status);
  return status.ok();
}

auto ReplyEmpty(ReplyCallback reply) {
  return [reply = std::move(reply)](absl::Status status) mutable {
    if (!status.ok()) return reply(std::move(status));
    reply(Message());
  };
}

void PutFragment(DataNode* node, Message request, ReplyCallback reply) {
  pb::PutFragmentRequest header;
  if (!Decode(node, request, &header, reply)) return;
  node->PutWithCrc(IdOf(header.fragment()), std::move(request.payload), header.crc32c(),
                   RequesterOf(header.requester()), ReplyEmpty(std::move(reply)));
}

// Bytes that were read and that their callers have not taken yet. One slow caller may hold two
// thirds of them.
constexpr uint64_t kMaxUnsentBytes = uint64_t{128} << 20;
// A stream's limit on calls bounds smaller replies.
constexpr size_t kLeastCountedBytes = 8 << 10;

// Keeps a reply's bytes, and their reservation until the stream has sent them.
struct UnsentReply {
  ~UnsentReply() { room->GiveBack(holder, bytes.size()); }
  std::shared_ptr<SharedBytes> room;
  SharedBytes::Holder holder;
  Buffer bytes;
};

absl::StatusOr<Buffer> CountUntilSent(const std::shared_ptr<SharedBytes>& room, uint64_t stream,
                                      Buffer bytes) {
  if (bytes.size() < kLeastCountedBytes) return bytes;
  const auto unsent = std::make_shared<UnsentReply>();
  unsent->room = room;
  if (!room->TryTake(unsent->holder, stream, bytes.size())) {
    return absl::AbortedError("data node busy: too many replies are not sent yet");
  }
  unsent->bytes = std::move(bytes);
  return Buffer(unsent, unsent->bytes.data(), unsent->bytes.size());
}

void GetFragment(DataNode* node, const std::shared_ptr<SharedBytes>& room, uint64_t stream,
                 const Message& request, ReplyCallback reply) {
  pb::GetFragmentRequest header;
  if (!Decode(node, request, &header, reply)) return;
  node->GetWithCrc(IdOf(header.fragment()), header.offset(), header.length(),
                   RequesterOf(header.requester()),
                   [room, stream, reply = std::move(reply)](absl::StatusOr<Buffer> bytes,
                                                            uint32_t crc32c) mutable {
                     if (bytes.ok()) bytes = CountUntilSent(room, stream, *std::move(bytes));
                     if (!bytes.ok()) return reply(bytes.status());
                     pb::GetFragmentResponse response;
                     response.set_crc32c(crc32c);
                     reply(Message{response.SerializeAsString(), {*std::move(bytes)}});
                   });
}

void DeleteFragments(DataNode* node, Message request, ReplyCallback reply) {
  pb::DeleteFragmentsRequest header;
  if (!Decode(node, request, &header, reply)) return;
  std::vector<FragmentId> ids;
  for (const pb::FragmentId& id : header.fragments()) ids.push_back(IdOf(id));
  if (header.membership() != 0) {
    return node->DeleteLeft(std::move(ids), header.membership(), ReplyEmpty(std::move(reply)));
  }
  node->Delete(std::move(ids), ReplyEmpty(std::move(reply)));
}

// Listing may wait for the disk, which a thread of the server must not.
constexpr int kListThreads = 1;
constexpr size_t kMaxQueuedLists = 64;  // a handful of collectors and scrubbers, one page each

void ListFragments(DataNode* node, WorkerPool* pool, Message request, ReplyCallback reply) {
  pb::ListFragmentsRequest header;
  if (!Decode(node, request, &header, reply)) return;
  auto shared = std::make_shared<ReplyCallback>(std::move(reply));
  WorkerPool::Job job = [node, header, shared](bool) {
    const absl::StatusOr<pb::ListFragmentsResponse> response = node->List(header);
    if (!response.ok()) return (*shared)(response.status());
    (*shared)(Message{response->SerializeAsString(), {}});
  };
  if (!pool->Submit(job)) (*shared)(absl::UnavailableError("data node busy: too many listings"));
}

void AdoptPlaces(DataNode* node, WorkerPool* pool, Message request, ReplyCallback reply) {
  pb::AdoptPlacesRequest header;
  if (!Decode(node, request, &header, reply)) return;
  auto shared = std::make_shared<ReplyCallback>(std::move(reply));
  WorkerPool::Job job = [node, header, shared](bool) {
    const absl::Status adopted = node->Adopt(header);
    if (!adopted.ok()) return (*shared)(adopted);
    (*shared)(Message());
  };
  if (!pool->Submit(job)) (*shared)(absl::UnavailableError("data node busy"));
}

void AnswerStatus(DataNode* node, const Message& request, ReplyCallback reply) {
  pb::DataNodeStatusRequest header;
  if (!Decode(node, request, &header, reply)) return;
  pb::DataNodeStatus status = node->Status();
  *status.add_limits() = FileDescriptorUse(absl::StrCat("data node ", status.node_id()));
  reply(Message{status.SerializeAsString(), {}});
}

}  // namespace

void ServeDataNode(DataNode* node, calls::Server* server) {
  const auto serve = [node, server](calls::Method method, auto function) {
    server->Register(method, [node, function](Message request, ReplyCallback reply) {
      function(node, std::move(request), std::move(reply));
    });
  };
  serve(calls::Method::kPutFragment, PutFragment);
  metrics::Gauge& unsent =
      metrics::GetGauge("openefs_datanode_unsent_bytes", "Bytes that were read and not sent yet");
  const auto room = std::make_shared<SharedBytes>(FitToMemoryLimit(kMaxUnsentBytes, 4),
                                                  [&unsent](int64_t bytes) { unsent.Add(bytes); });
  server->RegisterWithOrigin(
      calls::Method::kGetFragment,
      [node, room](const Message& request, ReplyCallback reply, calls::Origin& origin) {
        GetFragment(node, room, origin.id(), request, std::move(reply));
      });
  serve(calls::Method::kDeleteFragments, DeleteFragments);
  auto pool = std::make_shared<WorkerPool>(kListThreads, kMaxQueuedLists);
  server->Register(calls::Method::kListFragments,
                   [node, pool](Message request, ReplyCallback reply) {
                     ListFragments(node, pool.get(), std::move(request), std::move(reply));
                   });
  server->Register(calls::Method::kAdoptPlaces, [node, pool](Message request, ReplyCallback reply) {
    AdoptPlaces(node, pool.get(), std::move(request), std::move(reply));
  });
  serve(calls::Method::kDataNodeStatus, AnswerStatus);
}

}  // namespace openefs::datastore
