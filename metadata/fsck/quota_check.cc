#include "metadata/fsck/quota_check.h"

#include "common/quota_amount.h"
#include "metadata/fsck/row_form.h"
#include "metadata/fsck/tally.h"
#include "metadata/schema/quotas.h"

namespace openefs::metadata {
namespace {

class QuotaCheck {
 public:
  QuotaCheck(const KvSnapshot& snapshot, FileSystemId fs, Reporter* reporter)
      : snapshot_(snapshot), fs_(fs), reporter_(*reporter) {}

  void Run() {
    const bool has_head = FindRecord(snapshot_, keys::Prefix(fs_, KeyTag::kQuotaHead), &head_);
    CheckRecords();
    CheckQueue();
    if (!has_head && !SoundRows(snapshot_, fs_, KeyTag::kQuotaUsage).Valid()) return;
    SumInodes();
    CheckAccounts();
  }

 private:
  void CheckRecords() {
    uint32_t count = 0;
    bool has_file_system_quota = false;
    for (SoundRows rows(snapshot_, fs_, KeyTag::kQuota); rows.Valid() && reporter_.Row();
         rows.Next()) {
      const pb::QuotaId id = ReadQuotaId(rows.Key());
      const auto quota = ParseStored<pb::QuotaRecord>("", rows.Value());
      if (!IsValidQuota(id, quota) || quota.version() == 0 || quota.version() > head_.revision())
        Problem(id, "is invalid");
      has_file_system_quota |= id.kind() == pb::QuotaId::FILE_SYSTEM;
      ++count;
    }
    if (!reporter_.ended() &&
        (count != head_.quotas() || has_file_system_quota != head_.has_file_system_quota()))
      reporter_.Problem("fs ", absl::Hex(fs_), ": the quota head does not match its quotas");
  }

  void CheckQueue() {
    for (SoundRows rows(snapshot_, fs_, KeyTag::kUnlabelled); rows.Valid() && reporter_.Row();
         rows.Next()) {
      KeyReader key = rows.Key();
      const InodeId tree = key.U64();
      const InodeId id = key.U64();
      pb::InodeRecord inode;
      if (!FindRecord(snapshot_, keys::Inode(fs_, id), &inode) || inode.tree() != tree ||
          inode.unlabelled_from() == 0)
        reporter_.FileProblem(fs_, id, "is wrongly queued for quota labels");
    }
  }

  void SumInodes() {
    for (SoundRows rows(snapshot_, fs_, KeyTag::kInode); rows.Valid() && reporter_.Row();
         rows.Next()) {
      const InodeId inode = rows.Key().U64();
      const QuotaShare share = QuotaShareOf(ParseStored<pb::InodeRecord>("", rows.Value()));
      if (share.is_queued && !HasKey(snapshot_, UnlabelledKey(fs_, share.tree, inode)))
        reporter_.FileProblem(fs_, inode, "is missing from the queue for quota labels");
      for (const pb::QuotaId& id : AccountsOf(head_, inode, share))
        sums_.Add(KeyOf(id), {static_cast<uint64_t>(share.bytes), 1});
    }
  }

  static Tally::Key KeyOf(const pb::QuotaId& id) {
    return {static_cast<uint64_t>(id.kind()), id.number()};
  }

  void CheckAccounts() {
    const auto without_account = [this](Tally::Key key, Tally::Sums sums) {
      Compare(MakeQuotaId(static_cast<pb::QuotaId::Kind>(key.id), key.minor), sums, {});
    };
    for (SoundRows rows(snapshot_, fs_, KeyTag::kQuotaUsage); rows.Valid() && reporter_.Row();
         rows.Next()) {
      const pb::QuotaId id = ReadQuotaId(rows.Key());
      Compare(id, sums_.Take(KeyOf(id), without_account),
              ParseStored<pb::QuotaAccount>("", rows.Value()).used());
    }
    sums_.TakeRest(without_account);
  }

  void Compare(const pb::QuotaId& id, Tally::Sums sums, const pb::QuotaAmount& said) {
    const pb::QuotaAmount sum =
        MakeAmount(static_cast<int64_t>(sums.first), static_cast<int64_t>(sums.second));
    if (IsSameAmount(sum, said)) return;
    Problem(id, absl::StrCat("covers ", sum.bytes(), " bytes in ", sum.files(),
                             " files, its account says ", said.bytes(), " in ", said.files()));
  }

  void Problem(const pb::QuotaId& id, const std::string& text) {
    reporter_.Problem("fs ", absl::Hex(fs_), " quota ", pb::QuotaId::Kind_Name(id.kind()), " ",
                      id.number(), ": ", text);
  }

  const KvSnapshot& snapshot_;
  const FileSystemId fs_;
  Reporter& reporter_;
  pb::QuotaHead head_;
  Tally sums_{&reporter_};  // bytes and files of each account
};

}  // namespace

void CheckQuotaRows(const KvSnapshot& snapshot, FileSystemId fs, Reporter* reporter) {
  QuotaCheck(snapshot, fs, reporter).Run();
}

}  // namespace openefs::metadata
