// A client of NFSv4.0 with one open-owner. It opens the files that others make and remove, looks at
// them and closes them. A step that is doubled, or lost while a holder has its memory, shows as an
// error.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "tests/sim/workload/worker.h"

namespace openefs::sim {

class MinorZeroWorker {
 public:
  // `client` only carries its requests. `domain` is in that client's group.
  MinorZeroWorker(NfsClient* client, uint32_t owner, Environment* env, const Domain* domain,
                  History* history, uint64_t* moments)
      : client_(client),
        owner_(owner),
        env_(env),
        domain_(domain),
        history_(history),
        moments_(moments) {}

  // SETCLIENTID and its confirmation, then one operation after the other until Finish.
  void Start();
  void Finish() { finishes_ = true; }
  bool done() const { return done_; }

 private:
  void ConfirmClient(const pb::ExchangeIdResult& client);
  void Think();
  Op Choose();
  void Ask(const Op& op, uint64_t asked);
  void ConfirmOpen();
  bool IsLost(pb::FsError error) const;
  void Forget(bool was_counted);
  // Gives the request its replay key and, if its last operation is an owner's, the next seqid.
  void Send(pb::SegmentRequest request, NfsClient::Answered done);
  std::string Address() const;

  NfsClient* const client_;
  const uint32_t owner_;
  Environment* const env_;
  const Domain* const domain_;
  History* const history_;
  uint64_t* const moments_;
  uint64_t client_id_ = 0;
  uint32_t xid_ = 0;
  uint32_t seqid_ = 0;
  HeldOpen held_;
  bool finishes_ = false;
  bool done_ = false;
};

}  // namespace openefs::sim
