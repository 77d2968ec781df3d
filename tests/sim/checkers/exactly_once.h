// Exactly once, and never lost: counts how often each request changed the store, keeps what it
// answered the first time, and holds every answer that a client got against that.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <utility>

#include "metadata/kv/transaction.h"
#include "proto/metadata.pb.h"

namespace openefs::sim {

class ExactlyOnce {
 public:
  // Replicas may lose their memory: requests that may be answered beside the log are not judged.
  void AllowLostSteps() { steps_may_be_lost_ = true; }

  // File systems migrate, so the answer that a client got may be of another group.
  void AllowOtherGroups() { others_answer_ = true; }

  // A request of a committed entry was carried out; `changed`: it wrote anything but slot records.
  void Executed(const pb::SegmentRequest& request, const pb::SegmentResponse& response,
                bool changed);

  // A client was told that its request is done. One that may have been answered beside the log
  // (metadata/service/unlogged_rows.h) need be in no entry.
  void Acknowledged(const pb::SegmentRequest& request, const pb::SegmentResponse& response);

  // At the end, when all is in the log: what was answered beside it has left its trace.
  void CheckKept(const metadata::Transaction& state) const;

  size_t repeats() const { return repeats_; }  // copies that were carried out without effect

 private:
  struct Record {
    int changes = 0;
    std::string results;  // of the mutations
  };

  bool IsJudged(const pb::SegmentRequest& request) const;

  bool steps_may_be_lost_ = false;
  bool others_answer_ = false;
  std::unordered_map<std::string, Record> requests_;
  // The last request of each slot that was answered beside the log.
  std::map<std::pair<std::string, uint32_t>, pb::SegmentRequest> steps_;
  size_t repeats_ = 0;
};

}  // namespace openefs::sim
