// A completion queue of gRPC with the threads that poll it. They wait for the network, read from
// it, and run what follows from each operation that ends. Includes gRPC: for .cc files of
// common/calls.
#pragma once

#include <grpcpp/completion_queue.h>
#include <grpcpp/server_builder.h>

#include <memory>
#include <thread>
#include <vector>

namespace openefs::calls {

class Poller {
 public:
  // Serves all channels of the process, and lives as long as the process. Any thread.
  static Poller& OfProcess();

  // gRPC lets a queue take the calls of one server only: the server that is built by `builder()`.
  // So the first server gets the process's poller, which is all that a role needs. Each further
  // server gets a poller of its own. Any thread.
  static std::shared_ptr<Poller> ForNewServer();

  explicit Poller(unsigned threads);
  // Its server is gone by then, and no operation is under way. Not on one of its threads.
  ~Poller();

  // The tags of this queue come from PolledCall::Tag.
  grpc::ServerCompletionQueue* queue() { return queue_.get(); }
  grpc::ServerBuilder& builder() { return builder_; }

 private:
  void Poll();

  grpc::ServerBuilder builder_;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::vector<std::thread> threads_;
};

}  // namespace openefs::calls
