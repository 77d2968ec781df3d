// The outcome of sending one notice, and when the next attempt may follow a failure. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "proto/notices.pb.h"

namespace openefs::control {

struct Delivery {
  enum Outcome {
    kSent,        // to at least one recipient
    kUnanswered,  // the server was not reached, or has a passing fault
    kRefused,     // a repetition gets the same answer, and may lock the account
  };
  Outcome outcome = kSent;
  std::string problem = {};  // without secrets; of kSent, the recipients that were refused
  int64_t retry_after_ms = 0;
};

// Times are a wall clock's, because any control node may make the next attempt.
void NoteDelivery(const Delivery& delivery, int64_t now_ms, pb::NoticeLedger& ledger);
bool MayDeliver(const pb::NoticeLedger& ledger, int64_t now_ms);

}  // namespace openefs::control
