// Transport over common/calls: batches are one-way kRaftMessages frames on the stream of each pair
// of nodes, hellos and snapshots are calls on the same stream, either way. Which stream that is,
// and who connects, is for links.h.
#include "replication/node/peers/remote_transport.h"

#include <map>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "common/calls/channel.h"
#include "common/calls/parse.h"
#include "common/calls/payload.h"
#include "common/calls/peer_rights.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "replication/node/peers/links.h"

namespace openefs::replication {
namespace {

// A frame of common/calls holds 64 MiB; one message holds 1 MiB, or one entry that is larger.
constexpr size_t kMaxBatchBytes = size_t{16} << 20;

// A part waits behind the receiver's disk, the end until all files are read again and verified.
constexpr int64_t kSnapshotTimeoutMs = 60'000;
// A peer that takes longer to answer is asked again.
constexpr int64_t kHelloTimeoutMs = 2'000;

// Who says something, as the message itself names it.
struct Speaker {
  NodeId node = 0;
  uint64_t session = 0;
};

// Hears first who said something, so that there is a way back before it is answered. An error: that
// is not believed.
using Note = absl::FunctionRef<absl::Status(const Speaker&)>;

// Entries hold the bytes of small writes.
calls::PayloadFields EntriesIn(pb::RaftMessageBatch* batch) {
  calls::PayloadFields fields;
  for (pb::RaftMessage& message : *batch->mutable_messages()) {
    for (pb::RaftEntry& entry : *message.mutable_entries()) fields.push_back(entry.mutable_data());
  }
  return fields;
}

// What the two ends of a stream do with a message. Shared with handlers, which may outlive the
// transport.
class Delivery {
 public:
  void Set(Transport::Receiver receiver) {
    MutexLock lock(mu_);
    receiver_ = std::move(receiver);
  }

  // What does not parse is of a later version, or damaged: as if lost.
  void OnBatch(calls::Message message, calls::ReplyCallback, Note note) {
    pb::RaftMessageBatch batch;
    if (!calls::Parse(message.header, &batch)) return;
    if (!calls::RestorePayload(message.payload, EntriesIn(&batch))) return;
    if (!note({batch.from(), batch.from_session()}).ok()) return;
    MutexLock lock(mu_);
    if (receiver_.batch) receiver_.batch(std::move(batch));
  }
  void OnHello(calls::Message message, calls::ReplyCallback reply, Note note) {
    pb::PeerHello hello;
    absl::Status status = absl::InvalidArgumentError("malformed hello");
    if (calls::Parse(message.header, &hello)) status = note({hello.node_id(), hello.session()});
    MutexLock lock(mu_);
    if (status.ok() && !receiver_.hello) status = NotRunning();
    if (!status.ok()) return reply(status);
    receiver_.hello(std::move(hello), [reply = std::move(reply)](pb::PeerWelcome welcome) mutable {
      welcome.set_takes_payloads(true);  // release 0.3.0 checks it
      reply(calls::Message{welcome.SerializeAsString(), {}});
    });
  }
  void OnSnapshot(calls::Message message, calls::ReplyCallback reply, Note note) {
    pb::SnapshotRequest request;
    absl::Status status = absl::InvalidArgumentError("malformed snapshot request");
    if (calls::Parse(message.header, &request)) {
      status = note({request.envelope().from(), request.envelope().from_session()});
    }
    MutexLock lock(mu_);
    if (status.ok() && !receiver_.snapshot) status = NotRunning();
    if (!status.ok()) return reply(status);
    receiver_.snapshot(
        std::move(request), std::move(message.payload),
        [reply = std::move(reply)](absl::StatusOr<pb::SnapshotReply> answer) mutable {
          if (!answer.ok()) return reply(answer.status());
          reply(calls::Message{answer->SerializeAsString(), {}});
        });
  }

 private:
  static absl::Status NotRunning() { return absl::UnavailableError("this node is not running"); }

  // Held while something is delivered, which only puts it into an inbox.
  Mutex mu_;
  Transport::Receiver receiver_ ABSL_GUARDED_BY(mu_);
};

constexpr std::pair<calls::Method, void (Delivery::*)(calls::Message, calls::ReplyCallback, Note)>
    kMethods[] = {{calls::Method::kRaftMessages, &Delivery::OnBatch},
                  {calls::Method::kPeerHello, &Delivery::OnHello},
                  {calls::Method::kSnapshot, &Delivery::OnSnapshot}};

// For streams that this node opened: it knows whom to.
std::shared_ptr<const calls::Handlers> HandlersOfDialed(const std::shared_ptr<Delivery>& delivery) {
  auto handlers = std::make_shared<calls::Handlers>();
  for (const auto& [method, on_message] : kMethods) {
    handlers->emplace(method, [delivery, on_message = on_message](calls::Message message,
                                                                  calls::ReplyCallback reply) {
      ((*delivery).*on_message)(std::move(message), std::move(reply),
                                [](const Speaker&) { return absl::OkStatus(); });
    });
  }
  return handlers;
}

// For streams that others opened. With certificates a node speaks for itself alone.
absl::Status NoteOrigin(Links& links, const Speaker& speaker, calls::Method method,
                        calls::Origin& origin) {
  const tls::Identity* const identity = origin.rights().identity();
  if (identity != nullptr && identity->node_id != speaker.node) {
    return origin.rights().Refuse(
        method, absl::StrCat(tls::Describe(*identity), " claims to be node ", speaker.node));
  }
  links.NoteOrigin(speaker.node, speaker.session, origin);
  return absl::OkStatus();
}

class RemoteTransport final : public Transport {
 public:
  RemoteTransport(calls::Server* server, NodeId self,
                  const std::map<NodeId, std::string>& addresses, Connect connect)
      : links_(std::make_shared<Links>(
            self, addresses,
            [handlers = HandlersOfDialed(delivery_), connect = std::move(connect)](
                NodeId peer, const std::string& address) {
              return connect(peer, address, handlers);
            },
            SystemClock::Get())) {
    for (const auto& [method, on_message] : kMethods) {
      server->RegisterWithOrigin(
          method, [delivery = delivery_, links = links_, method = method, on_message = on_message](
                      calls::Message message, calls::ReplyCallback reply, calls::Origin& origin) {
            ((*delivery).*on_message)(std::move(message), std::move(reply),
                                      [&](const Speaker& speaker) {
                                        return NoteOrigin(*links, speaker, method, origin);
                                      });
          });
    }
  }
  ~RemoteTransport() override {
    delivery_->Set({});
    links_->Close();
  }

  void Send(NodeId to, pb::RaftMessageBatch batch) override {
    const std::shared_ptr<calls::Caller> link = links_->ToSession(to, batch.to_session());
    if (link == nullptr) return;
    // Every part carries all other fields of the batch.
    google::protobuf::RepeatedPtrField<pb::RaftMessage> messages;
    messages.Swap(batch.mutable_messages());
    pb::RaftMessageBatch part = batch;
    size_t bytes = 0;
    for (pb::RaftMessage& message : messages) {
      const size_t more = message.ByteSizeLong();
      if (bytes + more > kMaxBatchBytes && part.messages_size() > 0) {
        SendPart(*link, std::exchange(part, batch));
        bytes = 0;
      }
      bytes += more;
      *part.add_messages() = std::move(message);
    }
    SendPart(*link, std::move(part));
  }

  void Hello(NodeId to, pb::PeerHello hello, HelloCallback done) override {
    Call<pb::PeerWelcome>(to, links_->ForHello(to), calls::Method::kPeerHello,
                          {hello.SerializeAsString(), {}}, kHelloTimeoutMs, std::move(done));
  }

  void Snapshot(NodeId to, pb::SnapshotRequest request, BufferList bytes,
                SnapshotCallback done) override {
    Call<pb::SnapshotReply>(
        to, links_->ToSession(to, request.envelope().to_session()), calls::Method::kSnapshot,
        {request.SerializeAsString(), std::move(bytes)}, kSnapshotTimeoutMs, std::move(done));
  }

  void LearnAddress(NodeId peer, const std::string& address, bool has_moved) override {
    links_->LearnAddress(peer, address, has_moved);
  }

  void SetReceiver(Receiver receiver) override { delivery_->Set(std::move(receiver)); }

 private:
  template <typename Reply>
  static void Call(NodeId to, const std::shared_ptr<calls::Caller>& link, calls::Method method,
                   calls::Message request, int64_t timeout_ms,
                   absl::AnyInvocable<void(absl::StatusOr<Reply>)> done) {
    if (link == nullptr) {
      return done(absl::UnavailableError(
          absl::StrCat("node ", to, " has not connected, or its address is unknown")));
    }
    link->Call(method, std::move(request), timeout_ms,
               [done = std::move(done)](absl::StatusOr<calls::Message> reply) mutable {
                 if (!reply.ok()) return done(reply.status());
                 Reply answer;
                 if (calls::Parse(reply->header, &answer)) return done(std::move(answer));
                 done(absl::InternalError("the answer is malformed"));
               });
  }
  static void SendPart(calls::Caller& link, pb::RaftMessageBatch part) {
    calls::Message message;
    message.payload = calls::TakePayload(EntriesIn(&part));
    message.header = part.SerializeAsString();
    link.Send(calls::Method::kRaftMessages, std::move(message));
  }

  const std::shared_ptr<Delivery> delivery_ = std::make_shared<Delivery>();
  const std::shared_ptr<Links> links_;
};

}  // namespace

std::unique_ptr<Transport> MakeRemoteTransport(
    calls::Server* server, NodeId self, const std::map<NodeId, std::string>& addresses,
    const std::shared_ptr<const calls::Security>& security) {
  return MakeRemoteTransport(server, self, addresses,
                             [security](NodeId peer, const std::string& address,
                                        std::shared_ptr<const calls::Handlers> handlers) {
                               return calls::MakeChannel(
                                   address, std::move(handlers),
                                   {security, Role::kMetadata, peer, calls::Method::kRaftMessages});
                             });
}

std::unique_ptr<Transport> MakeRemoteTransport(calls::Server* server, NodeId self,
                                               const std::map<NodeId, std::string>& addresses,
                                               Connect connect) {
  return std::make_unique<RemoteTransport>(server, self, addresses, std::move(connect));
}

}  // namespace openefs::replication
