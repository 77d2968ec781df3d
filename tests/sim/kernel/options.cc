#include "tests/sim/kernel/options.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "tests/sim/kernel/random.h"

namespace openefs::sim {
namespace {

struct Field {
  std::string_view name;
  int64_t SimOptions::*value;
};

#define OPENEFS_SIM_FIELD(name) \
  { #name, &SimOptions::name }
constexpr Field kFields[] = {
    OPENEFS_SIM_FIELD(seed),
    OPENEFS_SIM_FIELD(planted_bug),
    OPENEFS_SIM_FIELD(trace),
    OPENEFS_SIM_FIELD(nodes),
    OPENEFS_SIM_FIELD(groups),
    OPENEFS_SIM_FIELD(front_ends),
    OPENEFS_SIM_FIELD(clients),
    OPENEFS_SIM_FIELD(minor_zero_clients),
    OPENEFS_SIM_FIELD(slots),
    OPENEFS_SIM_FIELD(domains),
    OPENEFS_SIM_FIELD(names),
    OPENEFS_SIM_FIELD(think_us),
    OPENEFS_SIM_FIELD(reads),
    OPENEFS_SIM_FIELD(opens),
    OPENEFS_SIM_FIELD(denials),
    OPENEFS_SIM_FIELD(io_by_opens),
    OPENEFS_SIM_FIELD(safety_ms),
    OPENEFS_SIM_FIELD(client_timeout_ms),
    OPENEFS_SIM_FIELD(attempt_timeout_ms),
    OPENEFS_SIM_FIELD(patience_ms),
    OPENEFS_SIM_FIELD(recall_wait_ms),
    OPENEFS_SIM_FIELD(hasty),
    OPENEFS_SIM_FIELD(delay_us),
    OPENEFS_SIM_FIELD(sync_us),
    OPENEFS_SIM_FIELD(apply_us),
    OPENEFS_SIM_FIELD(entry_rows),
    OPENEFS_SIM_FIELD(flush_bytes),
    OPENEFS_SIM_FIELD(flush_early),
    OPENEFS_SIM_FIELD(spare_voters_lag),
    OPENEFS_SIM_FIELD(cold_reads),
    OPENEFS_SIM_FIELD(worker_us),
    OPENEFS_SIM_FIELD(write_behind_rows),
    OPENEFS_SIM_FIELD(segment_bytes),
    OPENEFS_SIM_FIELD(retain_bytes),
    OPENEFS_SIM_FIELD(snapshot_ms),
    OPENEFS_SIM_FIELD(cache_bytes),
    OPENEFS_SIM_FIELD(append_entries),
    OPENEFS_SIM_FIELD(unapplied_to_lead),
    OPENEFS_SIM_FIELD(leases),
    OPENEFS_SIM_FIELD(early_answers),
    OPENEFS_SIM_FIELD(readers),
    OPENEFS_SIM_FIELD(reader_think_us),
    OPENEFS_SIM_FIELD(reader_opens),
    OPENEFS_SIM_FIELD(read_lease_ms),
    OPENEFS_SIM_FIELD(taken_inodes),
    OPENEFS_SIM_FIELD(front_end_cache_bytes),
    OPENEFS_SIM_FIELD(reads_before_lease),
    OPENEFS_SIM_FIELD(quiet_ms),
    OPENEFS_SIM_FIELD(tend_cache_ms),
    OPENEFS_SIM_FIELD(idle_lease_ms),
    OPENEFS_SIM_FIELD(first_backoff_ms),
    OPENEFS_SIM_FIELD(last_backoff_ms),
    OPENEFS_SIM_FIELD(late_lease_calls),
    OPENEFS_SIM_FIELD(late_misses),
    OPENEFS_SIM_FIELD(isolations),
    OPENEFS_SIM_FIELD(front_end_pauses),
    OPENEFS_SIM_FIELD(front_end_cuts),
    OPENEFS_SIM_FIELD(front_end_stops),
    OPENEFS_SIM_FIELD(restores),
    OPENEFS_SIM_FIELD(migrations),
    OPENEFS_SIM_FIELD(longest_change_ms),
    OPENEFS_SIM_FIELD(loss),
    OPENEFS_SIM_FIELD(duplication),
    OPENEFS_SIM_FIELD(straggling),
    OPENEFS_SIM_FIELD(straggle_ms),
    OPENEFS_SIM_FIELD(partitions),
    OPENEFS_SIM_FIELD(one_way_cuts),
    OPENEFS_SIM_FIELD(cut_ms),
    OPENEFS_SIM_FIELD(crashes),
    OPENEFS_SIM_FIELD(leader_crashes),
    OPENEFS_SIM_FIELD(power_losses),
    OPENEFS_SIM_FIELD(amnesia),
    OPENEFS_SIM_FIELD(down_ms),
    OPENEFS_SIM_FIELD(crashes_in_start),
    OPENEFS_SIM_FIELD(crashes_in_install),
    OPENEFS_SIM_FIELD(crashes_after_vote),
    OPENEFS_SIM_FIELD(pauses),
    OPENEFS_SIM_FIELD(pause_ms),
    OPENEFS_SIM_FIELD(clock_jumps),
    OPENEFS_SIM_FIELD(drift_percent),
    OPENEFS_SIM_FIELD(front_end_crashes),
    OPENEFS_SIM_FIELD(member_changes),
    OPENEFS_SIM_FIELD(transfers),
    OPENEFS_SIM_FIELD(slow_disks),
    OPENEFS_SIM_FIELD(full_disks),
    OPENEFS_SIM_FIELD(failed_syncs),
    OPENEFS_SIM_FIELD(bit_rots),
    OPENEFS_SIM_FIELD(damaged_stores),
    OPENEFS_SIM_FIELD(lasting_fault),
    OPENEFS_SIM_FIELD(unseen_pauses),
};
#undef OPENEFS_SIM_FIELD

// Swarm testing (Groce et al. 2012): a run with every fault on drowns the rare ones, so each seed
// has about half of them, with weights of its own.
class Swarm {
 public:
  explicit Swarm(uint64_t seed) : random_(seed) {}

  int64_t Pick(int64_t low, int64_t high) { return random_.Between(low, high); }
  int64_t Sometimes(int64_t low, int64_t high) { return random_.Chance(500) ? Pick(low, high) : 0; }
  int64_t Seldom(int64_t low, int64_t high) { return OneIn(4) ? Pick(low, high) : 0; }
  bool OneIn(uint64_t n) { return random_.Below(n) == 0; }

 private:
  SimRandom random_;
};

// Operations in one domain at the same time, on average: a busy run with 8 takes the
// linearizability checker seconds, one with 12 minutes, or it gives up.
constexpr int64_t kMostAtOnce = 6;

void PickCluster(Swarm& swarm, SimOptions& o) {
  o.nodes = swarm.OneIn(3) ? 5 : 3;
  o.groups = swarm.OneIn(4) ? 2 : 1;
  o.front_ends = swarm.Pick(2, 3);
  o.clients = swarm.Pick(2, 4);
  o.slots = swarm.Pick(1, 3);
  o.domains = swarm.Pick(o.groups, 3);
  o.names = swarm.Pick(1, 4);
  o.slots = std::clamp<int64_t>(kMostAtOnce * o.domains / o.clients, 1, o.slots);
  o.think_us = swarm.OneIn(3) ? swarm.Pick(1'000, 10'000) : swarm.Pick(10'000, 100'000);
  o.reads = swarm.Pick(100, 600);
  o.client_timeout_ms = swarm.Pick(200, 3'000);
  o.attempt_timeout_ms = swarm.Pick(100, 2'000);
  o.patience_ms = swarm.Pick(1'000, 8'000);
  o.hasty = swarm.Sometimes(5, 200);
}

void PickSpeeds(Swarm& swarm, SimOptions& o) {
  o.delay_us = swarm.OneIn(4) ? swarm.Pick(2'000, 20'000) : swarm.Pick(50, 1'000);
  o.sync_us = swarm.OneIn(4) ? swarm.Pick(2'000, 20'000) : swarm.Pick(50, 1'000);
  o.apply_us = swarm.OneIn(4) ? swarm.Pick(1'000, 20'000) : swarm.Pick(10, 500);
  o.flush_bytes = swarm.Pick(2'048, 65'536);
  o.segment_bytes = swarm.Pick(8'192, 65'536);
  o.retain_bytes = swarm.OneIn(2) ? swarm.Pick(2'000, 16'000) : swarm.Pick(16'000, 262'144);
  o.snapshot_ms = swarm.Pick(5, 1'000);
  o.cache_bytes = swarm.Pick(1'024, 32'768);
  o.append_entries = swarm.OneIn(2) ? swarm.Pick(1, 4) : 64;
  if (swarm.OneIn(2)) o.unapplied_to_lead = swarm.Pick(0, 40);
  if (swarm.OneIn(2)) o.write_behind_rows = swarm.OneIn(2) ? swarm.Pick(1, 100) : 4'096;
}

void PickNetwork(Swarm& swarm, SimOptions& o) {
  o.loss = swarm.Sometimes(1, 100);
  o.duplication = swarm.Sometimes(1, 100);
  o.straggling = swarm.Sometimes(1, 50);
  o.straggle_ms = swarm.Pick(50, 3'000);
  o.partitions = swarm.Sometimes(2, 20);
  o.one_way_cuts = swarm.Sometimes(2, 20);
  o.cut_ms = swarm.Pick(300, 4'000);
}

void PickMachines(Swarm& swarm, SimOptions& o) {
  o.crashes = swarm.Sometimes(3, 40);
  o.leader_crashes = swarm.Sometimes(2, 20);
  o.power_losses = swarm.OneIn(4) ? swarm.Pick(2, 8) : 0;
  o.down_ms = swarm.Pick(50, 3'000);
  o.crashes_in_start = swarm.Sometimes(50, 400);
  o.crashes_in_install = swarm.Sometimes(20, 300);
  o.pauses = swarm.Sometimes(3, 20);
  o.pause_ms = swarm.Pick(100, 3'000);
  o.clock_jumps = swarm.Sometimes(2, 20);
  o.drift_percent = swarm.Sometimes(1, 30);
  o.front_end_crashes = swarm.Sometimes(2, 20);
  o.slow_disks = swarm.Sometimes(2, 20);
  o.full_disks = swarm.OneIn(4) ? swarm.Pick(2, 8) : 0;
  o.failed_syncs = swarm.OneIn(4) ? swarm.Pick(2, 8) : 0;
  o.bit_rots = swarm.OneIn(6) ? swarm.Pick(2, 8) : 0;
}

void PickOperators(Swarm& swarm, SimOptions& o) {
  o.member_changes = swarm.Sometimes(5, 60);
  o.transfers = swarm.Sometimes(2, 40);
  if (swarm.OneIn(3)) {
    o.leases = 1;
    o.drift_percent = std::min(o.drift_percent, kLeaseDriftPercent);
  }
}

// A client in each zone, with two readers and a slow writer.
void PickReaders(Swarm& swarm, SimOptions& o) {
  o.nodes = swarm.OneIn(8) ? 5 : 3;
  o.front_ends = o.clients = 3;
  o.slots = o.domains = o.leases = 1;
  o.readers = 2;
  o.names = swarm.Pick(1, 3);
  o.safety_ms = 3'000;
  o.think_us = swarm.Pick(200'000, 1'200'000);
  o.reader_think_us = swarm.Pick(20'000, 80'000);
  o.reader_opens = swarm.Pick(100, 900);
  o.reads = 100;
  o.io_by_opens = swarm.Pick(0, 600);
  o.denials = swarm.Sometimes(300, 900);
  o.early_answers = o.denials == 0 && swarm.OneIn(2) ? 1 : 0;
  o.taken_inodes = swarm.OneIn(16) ? swarm.Pick(246, 252) : 0;
  o.client_timeout_ms = swarm.Pick(300, 2'000);
  o.attempt_timeout_ms = swarm.Pick(200, 1'500);
  o.patience_ms = swarm.Pick(500, 5'000);
  o.hasty = swarm.Sometimes(1, 10);
  o.delay_us = swarm.OneIn(2) ? swarm.Pick(2'000, 20'000) : swarm.Pick(200, 2'000);
  o.sync_us = swarm.OneIn(4) ? swarm.Pick(2'000, 10'000) : swarm.Pick(50, 1'000);
  o.apply_us = swarm.OneIn(4) ? swarm.Pick(1'000, 20'000) : swarm.Pick(10, 500);
  o.retain_bytes = swarm.OneIn(4) ? swarm.Pick(2'000, 8'000) : o.retain_bytes;
  o.write_behind_rows = swarm.Sometimes(1, 200);
  o.cold_reads = swarm.Sometimes(50, 500);
  o.worker_us = swarm.OneIn(2) ? swarm.Pick(100, 5'000) : o.worker_us;
}

// Shorter than production's, so that leases come and go many times in a run.
void PickLeaseTimes(Swarm& swarm, SimOptions& o) {
  o.read_lease_ms = swarm.OneIn(3) ? swarm.Pick(1'000, 2'000) : swarm.Pick(300, 1'000);
  o.reads_before_lease = swarm.Pick(1, 4);
  o.quiet_ms = swarm.Sometimes(1, 200);
  o.tend_cache_ms = swarm.Pick(50, 250);
  o.first_backoff_ms = swarm.Pick(1, 100);
  o.last_backoff_ms = swarm.Pick(100, 400);
  if (swarm.OneIn(4)) o.idle_lease_ms = swarm.Pick(50, 500);
  if (swarm.OneIn(8)) o.front_end_cache_bytes = swarm.Pick(8'192, 32'768);
}

void PickFrontEndFaults(Swarm& swarm, SimOptions& o) {
  o.front_end_crashes = swarm.Sometimes(10, 30);
  o.late_lease_calls = swarm.Seldom(20, 300);
  o.late_misses = swarm.Seldom(10, 100);
  o.isolations = swarm.OneIn(8) ? swarm.Pick(10, 30) : 0;
  o.front_end_pauses = swarm.Seldom(10, 40);
  o.front_end_cuts = swarm.Seldom(10, 40);
  o.front_end_stops = swarm.Seldom(10, 30);
  o.drift_percent = swarm.OneIn(2) ? kLeaseDriftPercent : 0;
}

// Fewer of them at once than in other runs: a front-end gets no lease while there is no leader.
void PickFaultsBesideLeases(Swarm& swarm, SimOptions& o) {
  o.loss = swarm.Seldom(1, 20);
  o.duplication = swarm.Seldom(1, 50);
  o.straggling = swarm.Sometimes(2, 40);
  o.straggle_ms = swarm.Pick(20, 2 * o.read_lease_ms);
  o.partitions = swarm.Seldom(10, 40);
  o.one_way_cuts = swarm.Seldom(10, 40);
  o.cut_ms = swarm.Pick(300, 2'000);
  o.crashes = swarm.Seldom(10, 40);
  o.leader_crashes = swarm.Seldom(10, 30);
  o.down_ms = swarm.Pick(50, 1'000);
  o.pauses = swarm.Seldom(10, 30);
  o.pause_ms = swarm.Pick(100, 1'500);
  o.transfers = swarm.Sometimes(10, 60);
  o.member_changes = swarm.OneIn(8) ? swarm.Pick(10, 40) : 0;
  o.slow_disks = swarm.Seldom(10, 30);
  o.clock_jumps = swarm.Seldom(10, 30);
  if (swarm.OneIn(6)) {
    o.restores = swarm.Pick(1, 2);
  } else if (swarm.OneIn(8)) {
    o.migrations = swarm.Pick(1, 2);
    o.groups = 2;
    o.clock_jumps = 0;  // a group refuses the rows of one with another time
  }
}

}  // namespace

SimOptions SimOptions::CachedFromSeed(uint64_t seed) {
  Swarm swarm(Mix(seed) ^ 0xcac4e);
  SimOptions options;
  options.seed = static_cast<int64_t>(seed);
  PickReaders(swarm, options);
  if (swarm.OneIn(10)) {  // production's times, which take longer
    options.safety_ms = 6'000;
    options.think_us *= 3;
    options.reader_think_us *= 2;
  } else {
    PickLeaseTimes(swarm, options);
  }
  PickFrontEndFaults(swarm, options);
  PickFaultsBesideLeases(swarm, options);
  return options;
}

SimOptions SimOptions::FromSeed(uint64_t seed) {
  Swarm swarm(Mix(seed) ^ 0x5eed);
  SimOptions options;
  options.seed = static_cast<int64_t>(seed);
  PickCluster(swarm, options);
  PickSpeeds(swarm, options);
  PickNetwork(swarm, options);
  PickMachines(swarm, options);
  PickOperators(swarm, options);
  // What one request of the workload takes, and little more.
  if (swarm.OneIn(3)) options.entry_rows = swarm.Pick(100, 400);
  if (swarm.OneIn(3)) options.opens = swarm.Pick(700, 980);
  if (swarm.OneIn(4)) options.amnesia = swarm.OneIn(2) ? 1'000 : swarm.Pick(100, 900);
  options.minor_zero_clients = swarm.Sometimes(1, 2);
  if (swarm.OneIn(4)) options.spare_voters_lag = swarm.Pick(1, 16);
  options.cold_reads = swarm.Sometimes(50, 1'000);
  if (swarm.OneIn(2)) options.worker_us = swarm.Pick(100, 5'000);
  options.denials = swarm.Sometimes(50, 400);
  options.io_by_opens = swarm.Pick(0, 600);
  if (swarm.OneIn(4)) options.crashes_after_vote = swarm.Pick(50, 400);
  if (options.leases != 0 && swarm.OneIn(2)) options.early_answers = 1;
  return options;
}

SimOptions SimOptions::SickFromSeed(uint64_t seed) {
  constexpr auto kLastingKinds = static_cast<int64_t>(LastingFault::kPausedEverywhere);
  Swarm swarm(Mix(seed) ^ 0x51c);
  SimOptions options = FromSeed(seed);
  if (seed % 2 == 0) options.lasting_fault = options.seed / 2 % kLastingKinds + 1;
  options.think_us = options.lasting_fault != 0 ? 400'000 : swarm.Pick(30'000, 200'000);
  options.safety_ms = 6'000;
  options.damaged_stores = swarm.Pick(10, 60);
  options.bit_rots = swarm.Sometimes(10, 60);
  options.recall_wait_ms = swarm.Sometimes(50, 500);
  return options;
}

std::string SimOptions::ToString() const {
  const SimOptions defaults;
  std::string text;
  for (const Field& field : kFields) {
    if (this->*field.value == defaults.*field.value) continue;
    absl::StrAppend(&text, text.empty() ? "" : " ",
                    absl::string_view(field.name.data(), field.name.size()), "=",
                    this->*field.value);
  }
  return text;
}

bool SimOptions::Set(std::string_view name, int64_t value) {
  for (const Field& field : kFields) {
    if (field.name != name) continue;
    this->*field.value = value;
    return true;
  }
  return false;
}

std::vector<std::string_view> SimOptions::Names() {
  std::vector<std::string_view> names;
  for (const Field& field : kFields) names.push_back(field.name);
  return names;
}

}  // namespace openefs::sim
