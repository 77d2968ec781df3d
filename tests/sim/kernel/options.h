// What one seed runs. Every value is a number with a name, so that a failing run is printed and
// repeated exactly: openefs-sim --seeds 1 --from SEED [--set name=value ...].
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace openefs::sim {

// Faults of a leader that do not go away by themselves (tests/sim/lasting.h).
enum class LastingFault {
  kStalledLog = 1,
  kStalledStore,
  kSlowDisk,
  kSlowEverywhere,
  kPartialPartition,  // the leader and one follower lose each other
  kDeafLeader,        // it sends to all and hears no replica
  kThrottledDisk,     // the leader's syncs take 400 ms
  kSlowElection,      // the leader restarts while all syncs take a second
  kPausedEverywhere,  // for longer than a lease
};

// What replicas with leases assume of clocks, in percent either way.
inline constexpr int64_t kLeaseDriftPercent = 5;

// Rates are per minute of virtual time, chances in thousandths; 0 turns a fault off.
struct SimOptions {
  int64_t seed = 0;
  int64_t planted_bug = 0;  // PlantedBug
  int64_t trace = 0;        // 1: prints what front-ends ask and hear

  // The cluster and its work.
  int64_t nodes = 3;   // the first members
  int64_t groups = 1;  // each node has a replica of all of them
  int64_t front_ends = 2;
  int64_t clients = 3;
  int64_t minor_zero_clients = 0;  // of NFSv4.0, besides: they only open and close
  int64_t slots = 2;               // per client: what it does at the same time
  int64_t domains = 2;             // pairs of directories
  int64_t names = 3;               // in each directory
  int64_t think_us = 20'000;
  int64_t reads = 300;  // chance that an operation only reads
  int64_t opens =
      0;  // chance that it opens or closes, before all else: few entries come between steps
  int64_t denials = 0;      // permille of the opens
  int64_t io_by_opens = 0;  // permille of what is done with an open
  int64_t safety_ms = 10'000;
  int64_t client_timeout_ms = 1'000;  // then the client sends again, elsewhere
  int64_t attempt_timeout_ms = 500;   // then the front-end asks the next node
  int64_t patience_ms = 3'000;        // then the front-end answers that it could not
  int64_t recall_wait_ms = 0;         // the leader holds a mutation so long for a delegation
  int64_t hasty = 10;                 // chance that a client sends a second copy at once

  // How fast things are.
  int64_t delay_us = 300;       // of a message, on average
  int64_t sync_us = 400;        // of a write of the log, on average
  int64_t apply_us = 50;        // of a batch, on average
  int64_t entry_rows = 32'768;  // of work in one entry
  int64_t flush_bytes = 16'384;
  int64_t flush_early = 250;  // by up to so many thousandths of them
  int64_t spare_voters_lag = 0;
  int64_t cold_reads = 0;         // permille of the store's reads that need its disk
  int64_t worker_us = 30;         // until a worker runs a job, such as the rest of those reads
  int64_t write_behind_rows = 0;  // that wait in memory; 0: every batch goes to the store at once
  int64_t segment_bytes = 32'768;
  int64_t retain_bytes = 65'536;      // of log for followers that are behind; then a snapshot
  int64_t snapshot_ms = 50;           // to send one, on average
  int64_t cache_bytes = 8'192;        // of log entries in memory
  int64_t append_entries = 64;        // in one message
  int64_t unapplied_to_lead = 2'048;  // who has more to apply stands for no election
  int64_t leases = 0;                 // 1: reads by lease; clocks then keep to what leases assume
  int64_t early_answers = 0;          // 1: under a lease, to CLOSE and to an OPEN that fails

  // Read leases of front-ends. Without readers, front-ends have no cache.
  int64_t readers = 0;  // further slots of each client
  int64_t reader_think_us = 30'000;
  int64_t reader_opens = 200;  // chance that a reader without an open file opens one
  int64_t read_lease_ms = 2'000;
  int64_t taken_inodes = 0;  // before the files are made, so that they lie in two blocks
  // As LeaseCacheOptions.
  int64_t front_end_cache_bytes = 64 << 20;
  int64_t reads_before_lease = 4;
  int64_t quiet_ms = 1'000;
  int64_t tend_cache_ms = 250;
  int64_t idle_lease_ms = 60'000;
  int64_t first_backoff_ms = 1'000;
  int64_t last_backoff_ms = 60'000;
  // What disturbs the leases.
  int64_t late_lease_calls = 0;  // chance that a renewal or change, or its answer, is very late
  int64_t late_misses = 0;       // the same for a read at a replica
  int64_t isolations = 0;        // of a leader that stands still, together with a front-end
  int64_t front_end_pauses = 0;
  int64_t front_end_cuts = 0;     // from all nodes, while its clients still reach it
  int64_t front_end_stops = 0;    // clean ones
  int64_t restores = 0;           // in all, not per minute
  int64_t migrations = 0;         // the same; between two groups
  int64_t longest_change_ms = 0;  // that a writer may wait; 0: any time

  // The network.
  int64_t loss = 0;
  int64_t duplication = 0;
  int64_t straggling = 0;  // chance that a message takes up to straggle_ms
  int64_t straggle_ms = 500;
  int64_t partitions = 0;
  int64_t one_way_cuts = 0;
  int64_t cut_ms = 2'000;  // how long a cut lasts, on average

  // Processes and clocks.
  int64_t crashes = 0;
  int64_t leader_crashes = 0;
  int64_t power_losses = 0;  // all nodes at once
  int64_t amnesia =
      0;  // chance that a crash loses the steps in a node's memory; opens may be lost then
  int64_t down_ms = 800;           // how long a node is down, on average
  int64_t crashes_in_start = 0;    // chance that power is lost again while a log is opened
  int64_t crashes_in_install = 0;  // chance that power is lost at a step of a snapshot
  int64_t crashes_after_vote = 0;  // chance that power is lost just after a vote is sent
  int64_t pauses = 0;
  int64_t pause_ms = 1'500;
  int64_t clock_jumps = 0;    // of the wall clock, to both sides
  int64_t drift_percent = 0;  // clocks run up to this much too fast or slow
  int64_t front_end_crashes = 0;

  // What operators do, and leaders that have to go.
  int64_t member_changes = 0;  // replicas added, removed and replaced
  int64_t transfers = 0;       // of leadership

  // Disks.
  int64_t slow_disks = 0;
  int64_t full_disks = 0;
  int64_t failed_syncs = 0;
  int64_t bit_rots = 0;
  int64_t damaged_stores = 0;  // they are rebuilt; with these, so are rotten logs

  // A LastingFault that comes before all others. With it, nodes also watch their
  // disks for the whole run.
  int64_t lasting_fault = 0;
  int64_t unseen_pauses = 0;  // 1: an injected bug, by which nodes count their pauses as time awake

  static SimOptions FromSeed(uint64_t seed);
  // The same with a lighter load, replicas to rebuild and, for every other seed, a lasting fault.
  static SimOptions SickFromSeed(uint64_t seed);

  // A short run with readers behind caching front-ends, and few writers.
  static SimOptions CachedFromSeed(uint64_t seed);

  // All values that differ from the defaults: name=value, one after the other.
  std::string ToString() const;
  // False: there is no such option.
  bool Set(std::string_view name, int64_t value);
  static std::vector<std::string_view> Names();
};

}  // namespace openefs::sim
