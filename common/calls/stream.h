// One end of the stream between two roles. Both ends are alike: each calls the other, and answers
// what the other asks. Includes gRPC: for .cc files of common/calls.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "common/calls/frame.h"
#include "common/calls/peer_rights.h"
#include "common/calls/pending_calls.h"
#include "common/calls/port.h"
#include "common/calls/serving.h"
#include "common/mutex.h"
#include "common/turn.h"

namespace openefs::calls {

class Stream;

// Whoever keeps a stream: the channel that connects it again, or the server that has it. Called
// without any lock of the stream, on polling threads or within calls of the stream.
class StreamOwner {
 public:
  virtual ~StreamOwner() = default;
  virtual void OnUp() {}
  // It neither takes anything in nor sends any more, so that no reply will come.
  virtual void OnClosed(Stream& stream) = 0;
  // No request of the peer waits for its reply.
  virtual void OnIdle(Stream&) {}
  virtual void OnEnded(Stream& stream, const grpc::Status& status) = 0;
};

class Stream final : public Origin,
                     public Answers,
                     public PortUser,
                     public Deferred,
                     public std::enable_shared_from_this<Stream> {
 public:
  // What is done with a peer that asks for more than its lanes hold (lane_room.h).
  enum class Excess {
    kWaits,   // nothing more is read until something is answered
    kRefused  // replies to this end's own calls come the same way, so reading goes on
  };

  // `calls` are those that this end makes; `handlers` answer the peer's, whose rights are `rights`.
  Stream(std::weak_ptr<StreamOwner> owner, std::shared_ptr<const OriginHandlers> handlers,
         std::shared_ptr<PendingCalls> calls, Excess excess, PeerRights rights);
  ~Stream() override;

  // Begins to read; `port` is valid until OnEnded. What is sent waits for OnUp.
  void Begin(Port* port);

  // UNAVAILABLE: it is closed. RESOURCE_EXHAUSTED: too many bytes or one-way messages wait. What is
  // taken is written with the next Step.
  absl::Status Enqueue(Frame frame);
  // Starts whatever its state asks for: a write, a read, the end.
  void Step();
  // The same at the end of the thread's turn, if it is in one: what a thread has for the peer goes
  // out as one batch.
  void StepSoon();

  // From now on requests are UNAVAILABLE; closes once all replies are written.
  void Drain();
  void Cancel();
  bool IsUp();
  // Whether a request of the peer waits for its reply.
  bool Owes();
  // Nothing is left to do: gRPC has forgotten it, and no handler owes it a reply.
  bool IsDone();

  PendingCalls& calls() { return *calls_; }

  // Origin.
  uint64_t id() const override { return id_; }
  const PeerRights& rights() const override { return rights_; }
  std::shared_ptr<Caller> Back() override;

  // The peer has taken the stream, so that it may be written to.
  void OnUp();
  void Close(grpc::Status status);

  // PortUser.
  void OnRead(bool ok) override;
  void OnWritten(bool ok) override;
  void OnCancelled() override { Close(grpc::Status::CANCELLED); }
  void OnEnded(const grpc::Status& status) override;

 private:
  // True: it has written a batch `at_once`, and the next step is the caller's.
  bool TakeStep(bool at_once);
  void Deliver(std::vector<Frame> frames);
  void Serve(Frame frame);
  void ServeRequest(Frame frame);
  absl::Status Admit(const Footprint& request);
  void AnswerCall(uint64_t call_id, const Footprint& request,
                  absl::StatusOr<Message> result) override;
  bool OwesTooMuch(size_t more_bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnTurnEnd() override { Step(); }

  // Constant.
  const std::weak_ptr<StreamOwner> owner_;
  const std::shared_ptr<const OriginHandlers> handlers_;
  const std::shared_ptr<PendingCalls> calls_;
  const Excess excess_;
  const uint64_t id_;
  const PeerRights rights_;

  Mutex mu_;
  Port* port_ ABSL_GUARDED_BY(mu_) = nullptr;  // null before Begin and after OnEnded
  FrameQueue unsent_ ABSL_GUARDED_BY(mu_);
  size_t counted_bytes_ ABSL_GUARDED_BY(mu_) = 0;  // of `unsent_`, in the sum of all streams
  size_t owed_calls_ ABSL_GUARDED_BY(mu_) = 0;     // requests of the peer whose reply is to come
  size_t owed_bytes_ ABSL_GUARDED_BY(mu_) = 0;     // of these requests
  size_t owed_without_flow_ ABSL_GUARDED_BY(mu_) = 0;
  bool up_ ABSL_GUARDED_BY(mu_) = false;
  bool reading_ ABSL_GUARDED_BY(mu_) = false;
  bool writing_ ABSL_GUARDED_BY(mu_) = false;
  bool serving_ ABSL_GUARDED_BY(mu_) = false;  // a batch: the next read, and the end, wait
  bool draining_ ABSL_GUARDED_BY(mu_) = false;
  bool closed_ ABSL_GUARDED_BY(mu_) = false;  // nothing more to read or write
  bool ended_ ABSL_GUARDED_BY(mu_) = false;   // the port was told
  bool gone_ ABSL_GUARDED_BY(mu_) = false;    // OnEnded came
  grpc::Status status_ ABSL_GUARDED_BY(mu_);

  grpc::ByteBuffer read_;  // gRPC's between Read and OnRead
};

// As Caller::Send; `stream` may be null: there is no connection.
void SendOneWay(const std::shared_ptr<Stream>& stream, Method method, Message request);

}  // namespace openefs::calls
