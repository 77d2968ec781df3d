// An open whose CLOSE was answered is gone in the end, also if the answer came before a majority
// held it and the leader died.
#pragma once

#include <vector>

#include "metadata/contract/stateid.h"
#include "metadata/kv/transaction.h"
#include "proto/metadata.pb.h"

namespace openefs::sim {

class ClosedOpens {
 public:
  // Replicas may lose their memory, or front-ends their receipts.
  void AllowLeaks() { may_leak_ = true; }

  void Acknowledged(const pb::SegmentRequest& request, const pb::SegmentResponse& response);

  // At the end, when all is in the log.
  void CheckGone(const metadata::Transaction& state) const;

 private:
  bool may_leak_ = false;
  std::vector<metadata::ParsedStateid> closed_;
};

// When all clients have closed their files: no open or lock of NFSv4.1 is left.
void CheckNoOpens(const metadata::Transaction& state);

}  // namespace openefs::sim
