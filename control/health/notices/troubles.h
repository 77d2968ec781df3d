// What is worth a notice, and what its recipients have not been told. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "control/health/status/observation.h"
#include "proto/notices.pb.h"

namespace openefs::control {

struct Trouble {
  std::string level;  // another level is worth another notice; empty: the trouble has ended
  std::string title;
  std::vector<std::string> details = {};
  std::set<std::string> failed_disks = {};  // by node; each further one is worth another notice
  // For a trouble of many parts, by the cluster's time. When another part has come, that is worth
  // another notice, but only some time after the last one.
  uint64_t grown_ms = 0;
  uint64_t seen_ms = 0;
};
using Troubles = std::map<std::string, Trouble>;  // by topic

struct TroubleSurvey {
  Troubles present;
  std::set<std::string> undecided;  // topics that neither begin nor end
  bool is_complete = false;         // otherwise no trouble ends
};
TroubleSurvey SurveyTroubles(const Observation& seen);

// The troubles that have begun, changed or ended. Two surveys in a row must differ from the ledger,
// so that a restart or an election tells nobody.
Troubles FindUntold(const TroubleSurvey& earlier, const TroubleSurvey& now,
                    const pb::NoticeLedger& ledger);

void MarkAsTold(const Troubles& told, pb::NoticeLedger& ledger);

// So that their next failure is told, also if the cluster stays degraded. False: there are none.
bool ForgetMendedDisks(const TroubleSurvey& now, pb::NoticeLedger& ledger);

}  // namespace openefs::control
