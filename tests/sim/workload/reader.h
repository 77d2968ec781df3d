// A slot that reads as programs do: the same files again and again, by name, by handle and through
// opens, as one user. Now and then it locks a file that it has open, or opens it for writing.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/sim/workload/worker.h"

namespace openefs::sim {

class Reader final : public Worker {
 public:
  Reader(User user, NfsClient* client, uint32_t slot, uint32_t owner, Environment* env,
         const std::vector<Domain>* domains, Histories* histories)
      : Worker(client, slot, owner, env, domains, histories), user_(user) {}

  // Looks at once at what `change` has changed, unless it is busy. A stale answer lasts only a
  // moment, which a read at a random time would seldom hit.
  void Follow(const Op& change, size_t domain);

 private:
  int64_t think_us() const override { return env().options.reader_think_us; }
  User user() const override { return user_; }
  Op Choose() override;
  OpKind ChooseByName();
  Op ChooseByOpen(Op op);

  const User user_;
};

}  // namespace openefs::sim
