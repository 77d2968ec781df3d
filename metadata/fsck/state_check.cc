#include "metadata/fsck/state_check.h"

#include "common/snapshots.h"
#include "metadata/contract/inode_leases.h"
#include "metadata/fsck/row_form.h"
#include "metadata/fsck/tally.h"
#include "metadata/schema/range_counts.h"

namespace openefs::metadata {
namespace {

struct Range {
  uint64_t start = 0;
  uint64_t end = 0;
  bool exclusive = false;
  uint64_t state = 0;
  bool gone = false;  // of a client that is gone: in nobody's way
};

class StateCheck : RowCheck {
 public:
  StateCheck(const KvSnapshot& snapshot, Reporter* reporter) : RowCheck(snapshot, reporter) {}

  void Run(const std::vector<FileSystemId>& file_systems) {
    CheckRecords();
    CheckIndices();
    for (const FileSystemId fs : file_systems) {
      CheckOpensOfFiles(fs);
      CheckRanges(fs);
      CheckRangeCounts(fs);
    }
    if (reporter_.ended()) return;
    CompareCounts(&ranges_, " lock ranges that do not exist");
    CompareCounts(&locks_, " lock states that do not exist");
    CheckUsage();
  }

 private:
  template <typename... Parts>
  void Problem(uint64_t state, const Parts&... parts) {
    reporter_.Problem("state ", state, ": ", parts...);
  }
  void Expect(uint64_t state, const std::string& key, const char* what) {
    if (!HasKey(snapshot_, key)) Problem(state, "is not in the index by ", what);
  }
  bool Find(uint64_t state, pb::StateRecord* record) const {
    return FindRecord(snapshot_, keys::State(state), record);
  }

  // Removed, but for states that are to go in further entries.
  bool IsGone(uint64_t client) const { return HasKey(snapshot_, keys::GoneClient(client)); }

  bool MayHaveState(const pb::FileRef& file) const {
    if (file.snapshot() != 0)
      return HasKey(snapshot_, keys::Snapshot(file.fs_id(), file.snapshot()));
    pb::InodeRecord inode;
    const bool exists = FindRecord(snapshot_, keys::Inode(file.fs_id(), file.inode()), &inode) &&
                        inode.generation() == file.generation();
    // A transfer removes files whether or not they are open.
    return exists || HasKey(snapshot_, keys::SnapshotHead(file.fs_id()));
  }
  void CheckRecords();
  void CheckRecord(uint64_t id, const pb::StateRecord& record);
  void CheckOpen(uint64_t id, const pb::StateRecord& record);
  void CheckLock(uint64_t id, const pb::StateRecord& record);
  void CheckIndices();
  void CheckOwnerIndex();
  void CheckOpensOfFiles(FileSystemId fs);
  void CheckRanges(FileSystemId fs);
  void CheckRange(FileSystemId fs, InodeId inode, const Range& range, const pb::LockRecord& record);
  void CheckConflicts(FileSystemId fs, InodeId inode, const std::vector<Range>& ranges);
  void CheckRangeCounts(FileSystemId fs);
  void CompareCounts(Tally* counts, const char* what);
  void CheckUsage();

  uint64_t last_id_ = 0;
  Tally ranges_{&reporter_};  // of lock states: by their record, and found
  Tally locks_{&reporter_};   // of opens: the same
  Tally usage_{&reporter_};   // of clients: states and lock ranges
};

void StateCheck::CheckRecords() {
  ForEach(keys::kClusterWide, KeyTag::kState, [this](KeyReader key, absl::string_view value) {
    ++reporter_.report.states;
    const uint64_t id = key.U64();
    if (!IsLeasedState(id)) last_id_ = id;
    pb::StateRecord record;
    if (ParseRecord(value, &record)) CheckRecord(id, record);
  });
  if (reporter_.has_migrations) return;
  if (last_id_ != 0 && FindNumber(snapshot_, keys::StateCounter()) <= last_id_) {
    Problem(last_id_, "is not below the counter of state ids");
  }
}

void StateCheck::CheckRecord(uint64_t id, const pb::StateRecord& record) {
  const pb::FileRef& file = record.file();
  const uint64_t client = record.client_id();
  if (!HasKey(snapshot_, keys::Client(client)) && !IsGone(client)) {
    Problem(id, "of a client that does not exist");
  }
  if (!MayHaveState(file)) {
    Problem(id, "of a file that does not exist");
  }
  Expect(id, keys::StateByClient(client, id), "client");
  const std::string by_owner = keys::StateByOwner(client, static_cast<uint8_t>(record.kind()),
                                                  file.fs_id(), FileIdOf(file), record.owner());
  if (FindNumber(snapshot_, by_owner) != id) Problem(id, "is not in the index by owner");
  if (record.kind() == pb::StateRecord::OPEN) {
    CheckOpen(id, record);
    usage_.Add({client}, {1, 0});
  } else {
    CheckLock(id, record);
    usage_.Add({client}, {1, record.lock_count()});
  }
}

void StateCheck::CheckOpen(uint64_t id, const pb::StateRecord& record) {
  const pb::FileRef& file = record.file();
  Expect(id, keys::StateByFile(file.fs_id(), FileIdOf(file), id), "file");
  if (record.share_deny() != 0) {
    Expect(id, keys::DenyByFile(file.fs_id(), FileIdOf(file), id), "denial");
  }
  if (record.share_access() == 0) Problem(id, "an open of nothing");
  if (record.lock_states() > 0) locks_.Add({id}, {record.lock_states(), 0});
}

void StateCheck::CheckLock(uint64_t id, const pb::StateRecord& record) {
  ranges_.Add({id}, {record.lock_count(), 0});
  locks_.Add({record.open_state()}, {0, 1});
  Expect(id, keys::LockStateByOpen(record.open_state(), id), "open");
  pb::StateRecord open;
  if (!Find(record.open_state(), &open) || open.kind() != pb::StateRecord::OPEN ||
      open.client_id() != record.client_id() || FileIdOf(open.file()) != FileIdOf(record.file()) ||
      open.file().fs_id() != record.file().fs_id()) {
    Problem(id, "locks without the open that they came from");
  }
}

// Rows that lead to states.
void StateCheck::CheckIndices() {
  ForEach(keys::kClusterWide, KeyTag::kStateByClient, [this](KeyReader key, absl::string_view) {
    const uint64_t client = key.U64();
    const uint64_t id = key.U64();
    pb::StateRecord record;
    if (!Find(id, &record) || record.client_id() != client) {
      Problem(id, "is indexed under client ", absl::Hex(client),
              " but is missing or belongs to another");
    }
  });
  ForEach(keys::kClusterWide, KeyTag::kLockStateByOpen, [this](KeyReader key, absl::string_view) {
    const uint64_t open = key.U64();
    const uint64_t id = key.U64();
    pb::StateRecord record;
    if (!Find(id, &record) || record.kind() != pb::StateRecord::LOCK ||
        record.open_state() != open) {
      Problem(id, "is indexed under open ", open, " but is missing or belongs to another");
    }
  });
  CheckOwnerIndex();
}

void StateCheck::CheckOwnerIndex() {
  ForEach(keys::kClusterWide, KeyTag::kStateByOwner,
          [this](KeyReader key, absl::string_view value) {
            const uint64_t client = key.U64();
            const uint8_t kind = key.U8();
            const FileSystemId fs = key.U64();
            const InodeId inode = key.U64();
            const uint64_t id = DecodeU64(value);
            pb::StateRecord record;
            if (!Find(id, &record) || record.client_id() != client || record.kind() != kind ||
                record.file().fs_id() != fs || FileIdOf(record.file()) != inode ||
                absl::string_view(record.owner()) != key.Rest()) {
              Problem(id, "is indexed under an owner but is missing or belongs to another");
            }
          });
}

void StateCheck::CheckOpensOfFiles(FileSystemId fs) {
  for (const KeyTag tag : {KeyTag::kStateByFile, KeyTag::kDenyByFile}) {
    ForEach(fs, tag, [&](KeyReader key, absl::string_view) {
      const InodeId inode = key.U64();
      const uint64_t id = key.U64();
      pb::StateRecord record;
      const bool found = Find(id, &record) && record.kind() == pb::StateRecord::OPEN &&
                         record.file().fs_id() == fs && FileIdOf(record.file()) == inode;
      if (!found || (tag == KeyTag::kDenyByFile && record.share_deny() == 0)) {
        reporter_.FileProblem(fs, inode, "state ", id,
                              " is indexed under this file but is not an open of it");
      }
    });
  }
}

void StateCheck::CheckRanges(FileSystemId fs) {
  InodeId file = 0;
  std::vector<Range> ranges;  // of `file`; kMaxLockRangesPerFile bounds them
  ForEach(fs, KeyTag::kLockRange, [&](KeyReader key, absl::string_view value) {
    ++reporter_.report.lock_ranges;
    const InodeId inode = key.U64();
    Range range;
    range.start = key.U64();
    range.state = key.U64();
    pb::LockRecord record;
    if (!ParseRecord(value, &record)) return;
    range.end = record.end();
    range.exclusive = record.exclusive();
    range.gone = IsGone(record.client_id());
    CheckRange(fs, inode, range, record);
    if (inode != file) {
      CheckConflicts(fs, file, ranges);
      ranges.clear();
      file = inode;
    }
    ranges.push_back(range);
  });
  CheckConflicts(fs, file, ranges);
}

void StateCheck::CheckRange(FileSystemId fs, InodeId inode, const Range& range,
                            const pb::LockRecord& record) {
  ranges_.Add({range.state}, {0, 1});
  pb::StateRecord state;
  if (range.end < range.start || !Find(range.state, &state) ||
      state.kind() != pb::StateRecord::LOCK || state.file().fs_id() != fs ||
      FileIdOf(state.file()) != inode || state.client_id() != record.client_id() ||
      state.owner() != record.owner()) {
    reporter_.FileProblem(fs, inode, "lock range at ", range.start,
                          " does not belong to its state ", range.state);
  }
}

// `ranges` by start: each is looked at with those after it that begin before it ends.
void StateCheck::CheckConflicts(FileSystemId fs, InodeId inode, const std::vector<Range>& ranges) {
  for (size_t i = 0; i < ranges.size(); ++i) {
    for (size_t j = i + 1; j < ranges.size() && ranges[j].start <= ranges[i].end; ++j) {
      const bool same = ranges[i].state == ranges[j].state;
      if (!same && !ranges[i].exclusive && !ranges[j].exclusive) continue;
      if (!same && (ranges[i].gone || ranges[j].gone)) continue;
      reporter_.FileProblem(fs, inode, "lock ranges at ", ranges[i].start, " and ", ranges[j].start,
                            same ? " of one owner overlap" : " conflict");
    }
  }
}

void StateCheck::CheckRangeCounts(FileSystemId fs) {
  ForEach(fs, KeyTag::kRangeCounts, [&](KeyReader key, absl::string_view value) {
    const InodeId inode = key.U64();
    const std::string prefix = keys::LocksOfFile(fs, inode);
    RangeCounts counted;
    for (auto it = snapshot_.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
      if (!FaultOfRow(it->Key(), it->Value()).empty()) continue;
      const uint64_t start = KeyReader(it->Key().substr(prefix.size())).U64();
      counted.Add(ParseStored<pb::LockRecord>(it->Key(), it->Value()).end() - start);
    }
    if (counted.Total() == 0 || RangeCounts::Decode(value) != counted)
      reporter_.FileProblem(fs, inode, "its lock ranges do not match its counters");
  });
}

void StateCheck::CompareCounts(Tally* counts, const char* what) {
  counts->TakeRest([&](Tally::Key state, Tally::Sums sums) {
    const auto missing = static_cast<int64_t>(sums.first - sums.second);
    if (missing != 0) Problem(state.id, "counts ", missing, what);
  });
}

void StateCheck::CheckUsage() {
  const auto uncounted = [this](Tally::Key client, Tally::Sums) {
    reporter_.Problem("client ", absl::Hex(client.id), ": has states and no usage row");
  };
  ForEach(KeyTag::kClientUsage, [&](KeyReader key, absl::string_view value) {
    const uint64_t client = key.U64();
    pb::ClientUsageRecord said;
    if (!ParseRecord(value, &said)) return;
    const auto [states, lock_ranges] = usage_.Take({client}, uncounted);
    if (said.states() == states && said.lock_ranges() == lock_ranges) return;
    reporter_.Problem("client ", absl::Hex(client), ": has ", states, " states and ", lock_ranges,
                      " lock ranges, usage says ", said.states(), " and ", said.lock_ranges());
  });
  usage_.TakeRest(uncounted);
}

}  // namespace

void CheckStates(const KvSnapshot& snapshot, const std::vector<FileSystemId>& file_systems,
                 Reporter* reporter) {
  StateCheck(snapshot, reporter).Run(file_systems);
}

}  // namespace openefs::metadata
