#include "tests/sim/checkers/exactly_once.h"

#include "absl/strings/str_cat.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "metadata/service/early_answer.h"
#include "metadata/service/joined_requests.h"
#include "metadata/service/request_check.h"
#include "proto/records.pb.h"
#include "tests/sim/kernel/violation.h"

namespace openefs::sim {
namespace {

// What copies of a request must be answered alike: all of it, reads and registers too. Only whether
// another copy had come further is for each to say.
std::string LastingResults(pb::SegmentResponse response) {
  response.clear_overtaken();
  return response.SerializeAsString();
}

std::string Describe(const pb::SegmentRequest& request) {
  return absl::StrCat("sequence id ", request.slot().sequence_id(), " of slot ",
                      request.slot().slot(), ": ", request.ShortDebugString());
}

}  // namespace

// Replay keys of NFSv4.0 are in no order, so a very late copy runs again and is refused by its
// owner's seqid. What is lost or doubled there shows as BAD_SEQID in the history.
bool ExactlyOnce::IsJudged(const pb::SegmentRequest& request) const {
  return request.has_slot() && !metadata::IsReplayKey(request.slot()) &&
         !(steps_may_be_lost_ && metadata::MayStayUnlogged(request));
}

void ExactlyOnce::Executed(const pb::SegmentRequest& request, const pb::SegmentResponse& response,
                           bool changed) {
  if (!IsJudged(request)) return;
  const auto [found, first] =
      requests_.try_emplace(metadata::JoinedRequests::KeyOf(request), Record{});
  Record& record = found->second;
  if (first) record.results = LastingResults(response);
  if (!first) ++repeats_;
  if (changed && ++record.changes > 1) {
    throw Violation("exactly once: a second effect of " + Describe(request));
  }
}

void ExactlyOnce::Acknowledged(const pb::SegmentRequest& request,
                               const pb::SegmentResponse& response) {
  if (others_answer_ || !IsJudged(request) || metadata::MayAnswerEarly(request, response)) return;
  const std::string key = metadata::JoinedRequests::KeyOf(request);
  auto found = requests_.find(key);
  if (found == requests_.end()) {
    if (!metadata::MayStayUnlogged(request)) {
      throw Violation("acknowledged, but in no committed entry: " + Describe(request));
    }
    // Whatever comes of a copy, it has had its effect.
    found = requests_.emplace(key, Record{1, LastingResults(response)}).first;
    steps_[{request.slot().session_id(), request.slot().slot()}] = request;
  }
  if (found->second.results != LastingResults(response)) {
    throw Violation("acknowledged with another answer than it had: " + Describe(request) + " got " +
                    response.ShortDebugString());
  }
}

void ExactlyOnce::CheckKept(const metadata::Transaction& txn) const {
  for (const auto& [slot, step] : steps_) {
    if (!txn.Contains(metadata::keys::Session(slot.first))) continue;  // it went with its client
    pb::SlotRecord record;
    (void)txn.GetRecord(metadata::keys::Slot(slot.first, slot.second), &record);
    if (static_cast<int32_t>(record.sequence_id() - step.slot().sequence_id()) >= 0) continue;
    throw Violation("acknowledged beside the log, and lost: " + Describe(step));
  }
}

}  // namespace openefs::sim
