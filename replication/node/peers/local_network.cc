// Transport between nodes of one process: the sender's thread puts the batch into the receiver's
// inbox. Nothing is encoded or copied.
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/mutex.h"
#include "replication/node/interface/transport.h"

namespace openefs::replication {
namespace {

// Who receives for each node. Outlives the transports: they share it.
class Switchboard {
 public:
  // The latest transport of a node takes its seat; an earlier one can only send.
  void Join(NodeId node, const Transport* transport) {
    MutexLock lock(mu_);
    seats_[node] = {transport, {}};
  }
  void Set(NodeId node, const Transport* transport, Transport::Receiver receiver) {
    MutexLock lock(mu_);
    Seat& seat = seats_[node];
    if (seat.transport == transport) seat.receiver = std::move(receiver);
  }
  void SetCut(NodeId a, NodeId b, bool cut) {
    MutexLock lock(mu_);
    if (cut) {
      cuts_.insert(std::minmax(a, b));
    } else {
      cuts_.erase(std::minmax(a, b));
    }
  }

  // Hands something to the `kind` of receiver that a node has. False: nobody is there.
  template <typename Kind, typename... What>
  bool Deliver(NodeId from, NodeId to, Kind kind, What&... what) {
    MutexLock lock(mu_);
    const auto seat = seats_.find(to);
    const bool there = seat != seats_.end() && seat->second.receiver.*kind;
    if (!there || cuts_.contains(std::minmax(from, to))) return false;
    (seat->second.receiver.*kind)(std::move(what)...);
    return true;
  }

 private:
  struct Seat {
    const Transport* transport = nullptr;
    Transport::Receiver receiver;
  };
  // Held while something is delivered, which only puts it into an inbox; so a transport cannot go
  // away under a delivery.
  Mutex mu_;
  std::map<NodeId, Seat> seats_ ABSL_GUARDED_BY(mu_);
  std::set<std::pair<NodeId, NodeId>> cuts_ ABSL_GUARDED_BY(mu_);
};

class LocalTransport final : public Transport {
 public:
  LocalTransport(NodeId node, std::shared_ptr<Switchboard> board)
      : node_(node), board_(std::move(board)) {
    board_->Join(node_, this);
  }
  ~LocalTransport() override { board_->Set(node_, this, {}); }

  void Send(NodeId to, pb::RaftMessageBatch batch) override {
    board_->Deliver(node_, to, &Receiver::batch, batch);
  }
  void Hello(NodeId to, pb::PeerHello hello, HelloCallback done) override {
    if (!board_->Deliver(node_, to, &Receiver::hello, hello, done)) done(NotThere(to));
  }
  void Snapshot(NodeId to, pb::SnapshotRequest request, BufferList bytes,
                SnapshotCallback done) override {
    if (!board_->Deliver(node_, to, &Receiver::snapshot, request, bytes, done)) done(NotThere(to));
  }
  void LearnAddress(NodeId, const std::string&, bool) override {}
  void SetReceiver(Receiver receiver) override { board_->Set(node_, this, std::move(receiver)); }

 private:
  static absl::Status NotThere(NodeId node) {
    return absl::UnavailableError(absl::StrCat("node ", node, " does not exist"));
  }

  const NodeId node_;
  const std::shared_ptr<Switchboard> board_;
};

class LocalNetworkImpl final : public LocalNetwork {
 public:
  std::unique_ptr<Transport> MakeTransport(NodeId node) override {
    return std::make_unique<LocalTransport>(node, board_);
  }
  void SetCut(NodeId a, NodeId b, bool cut) override { board_->SetCut(a, b, cut); }

 private:
  const std::shared_ptr<Switchboard> board_ = std::make_shared<Switchboard>();
};

}  // namespace

std::unique_ptr<LocalNetwork> MakeLocalNetwork() { return std::make_unique<LocalNetworkImpl>(); }

}  // namespace openefs::replication
