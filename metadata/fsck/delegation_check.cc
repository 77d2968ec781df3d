#include "metadata/fsck/row_form.h"
#include "metadata/fsck/state_check.h"
#include "metadata/fsck/tally.h"

namespace openefs::metadata {
namespace {

class DelegationCheck : RowCheck {
 public:
  DelegationCheck(const KvSnapshot& snapshot, Reporter* reporter) : RowCheck(snapshot, reporter) {}

  void Run(const std::vector<FileSystemId>& file_systems) {
    CheckRecords();
    CheckIndices();
    for (const FileSystemId fs : file_systems) CheckFiles(fs);
    if (!reporter_.ended()) CheckCounts();
  }

 private:
  template <typename... Parts>
  void Problem(uint64_t id, const Parts&... parts) {
    reporter_.Problem("delegation ", id, ": ", parts...);
  }

  void CheckRecords();
  void CheckRecord(uint64_t id, const pb::DelegationRecord& record);
  void CheckIndices();
  void CheckFiles(FileSystemId fs);
  void CheckCounts();

  Tally clients_{&reporter_};  // held and revoked
  uint64_t held_ = 0;
};

void DelegationCheck::CheckRecords() {
  ForEach(keys::kClusterWide, KeyTag::kDelegation, [this](KeyReader key, absl::string_view value) {
    const uint64_t id = key.U64();
    pb::DelegationRecord record;
    if (ParseRecord(value, &record)) CheckRecord(id, record);
  });
}

void DelegationCheck::CheckRecord(uint64_t id, const pb::DelegationRecord& record) {
  const uint64_t client = record.client_id();
  if (!HasKey(snapshot_, keys::Client(client)) && !HasKey(snapshot_, keys::GoneClient(client))) {
    Problem(id, "of a client that does not exist");
  }
  if (!HasKey(snapshot_, keys::DelegationByClient(client, id))) {
    Problem(id, "is not in the index by client");
  }
  if (record.revoked()) return clients_.Add({client}, {0, 1});
  clients_.Add({client}, {1, 0});
  ++held_;
  const pb::FileRef& file = record.file();
  const std::string by_file = keys::DelegationByFile(file.fs_id(), file.inode(), client);
  if (FindNumber(snapshot_, by_file) != id) Problem(id, "is not in the index by file");
  const uint64_t until_ms = record.recall_until_ms();
  if (until_ms != 0 && !HasKey(snapshot_, keys::Recall(until_ms, id))) {
    Problem(id, "is recalled but not in the recall queue");
  }
}

void DelegationCheck::CheckIndices() {
  ForEach(
      keys::kClusterWide, KeyTag::kDelegationByClient, [this](KeyReader key, absl::string_view) {
        const uint64_t client = key.U64();
        const uint64_t id = key.U64();
        pb::DelegationRecord record;
        if (FindRecord(snapshot_, keys::Delegation(id), &record) && record.client_id() == client) {
          return;
        }
        Problem(id, "is indexed under a client but is missing or belongs to another");
      });
  ForEach(keys::kClusterWide, KeyTag::kRecall, [this](KeyReader key, absl::string_view) {
    const uint64_t until_ms = key.U64();
    const uint64_t id = key.U64();
    pb::DelegationRecord record;
    if (FindRecord(snapshot_, keys::Delegation(id), &record) && !record.revoked() &&
        record.recall_until_ms() == until_ms) {
      return;
    }
    Problem(id, "is in the recall queue but not recalled");
  });
}

// Whether inodes count them right, the check of the namespace tells.
void DelegationCheck::CheckFiles(FileSystemId fs) {
  ForEach(fs, KeyTag::kDelegationByFile, [&](KeyReader key, absl::string_view value) {
    const InodeId inode = key.U64();
    const uint64_t client = key.U64();
    const uint64_t id = DecodeU64(value);
    pb::DelegationRecord record;
    const bool found = FindRecord(snapshot_, keys::Delegation(id), &record) && !record.revoked() &&
                       record.client_id() == client && record.file().fs_id() == fs &&
                       record.file().inode() == inode;
    if (!found) Problem(id, "is indexed under a file but is missing or belongs to another");
  });
}

void DelegationCheck::CheckCounts() {
  const auto uncounted = [this](Tally::Key client, Tally::Sums) {
    reporter_.Problem("client ", absl::Hex(client.id), ": has delegations but no counter");
  };
  ForEach(KeyTag::kClientDelegations, [&](KeyReader key, absl::string_view value) {
    const uint64_t client = key.U64();
    pb::ClientDelegationsRecord said;
    if (!ParseRecord(value, &said)) return;
    const auto [held, revoked] = clients_.Take({client}, uncounted);
    if (said.held() == held && said.revoked() == revoked) return;
    reporter_.Problem("client ", absl::Hex(client), ": holds ", held, " delegations and ", revoked,
                      " were revoked, it says ", said.held(), " and ", said.revoked());
  });
  clients_.TakeRest(uncounted);
  pb::DelegationTotalsRecord totals;
  (void)FindRecord(snapshot_, keys::DelegationTotals(), &totals);  // none yet: all zero
  if (totals.held() == held_ || reporter_.ended()) return;
  reporter_.Problem("there are ", held_, " delegations, the counter says ", totals.held());
}

}  // namespace

void CheckDelegations(const KvSnapshot& snapshot, const std::vector<FileSystemId>& file_systems,
                      Reporter* reporter) {
  DelegationCheck(snapshot, reporter).Run(file_systems);
}

}  // namespace openefs::metadata
