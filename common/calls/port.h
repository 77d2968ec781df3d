// One end of a call that reads and writes messages. Includes gRPC: for .cc files of common/calls.
#pragma once

#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/status.h>

namespace openefs::calls {

// A server that takes a stream says so by this key of its initial metadata. To a client the
// metadata of a refusal looks like any other.
inline constexpr char kStreamTakenKey[] = "openefs-taken";

// One read and one write at a time, from any thread. Its user never hears of their ends within
// these calls.
class Port {
 public:
  virtual void Read(grpc::ByteBuffer* into) = 0;            // then PortUser::OnRead
  virtual void Write(const grpc::ByteBuffer& message) = 0;  // then PortUser::OnWritten
  // As Write. True: it has succeeded within this call, and OnWritten does not follow.
  virtual bool WriteAtOnce(const grpc::ByteBuffer& message) = 0;
  // Once, while no write is under way. Nothing is read or written afterwards.
  virtual void End(const grpc::Status& status) = 0;
  // Ends what is under way soon.
  virtual void Cancel() = 0;

 protected:
  ~Port() = default;
};

// Is called on the threads of a Poller.
class PortUser {
 public:
  virtual ~PortUser() = default;
  virtual void OnRead(bool ok) = 0;
  virtual void OnWritten(bool ok) = 0;
  // At the serving end: the peer is gone, or somebody has called Cancel.
  virtual void OnCancelled() = 0;
  // After End, when nothing is under way, and last of all. The port is valid until this returns.
  virtual void OnEnded(const grpc::Status& status) = 0;
};

}  // namespace openefs::calls
