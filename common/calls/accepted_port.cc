#include "common/calls/accepted_port.h"

namespace openefs::calls {

void AcceptedPort::Await(grpc::AsyncGenericService& service, grpc::ServerCompletionQueue* queue,
                         PortKeeper* keeper) {
  auto* port = new AcceptedPort(queue, keeper);
  port->context_.AsyncNotifyWhenDone(port->Tag(port->over_));
  service.RequestCall(&port->context_, &port->call_, queue, queue, port->Tag(port->arrived_));
}

void AcceptedPort::OnArrived(bool ok) {
  if (ok) {
    keeper_->OnCall(*this);
    return TellIfCancelled();
  }
  GiveUpOperation();  // a call that never began is never over
  GiveUpOperation();  // and has no last operation
}

void AcceptedPort::SayTaken() {
  context_.AddInitialMetadata(kStreamTakenKey, "1");
  call_.SendInitialMetadata(Tag(said_));
}

void AcceptedPort::TellIfCancelled() {
  if (--conditions_left_ == 0 && user_ != nullptr && context_.IsCancelled()) user_->OnCancelled();
}

void AcceptedPort::OnDone() {
  if (user_ != nullptr) user_->OnEnded(grpc::Status::OK);
  keeper_->OnPortGone();
}

}  // namespace openefs::calls
