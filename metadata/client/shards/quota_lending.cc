#include "metadata/client/shards/quota_lending.h"

#include "common/quota_amount.h"
#include "common/shards.h"

namespace openefs::metadata {
namespace {

// A changed record, a new ledger and a recall may take one round each.
constexpr int kMaxLendingRounds = 4;

bool MustSync(const pb::QuotaAccount& account, const pb::QuotaRecord& quota,
              const pb::QuotaAmount& granted) {
  return account.version() != quota.version() ||
         AnyPositive(Minus(MaxAmount(granted, account.granted()), SpentBy(account)));
}

void AddReport(FileSystemId shard, const pb::QuotaAccount& account, pb::LendQuota* request) {
  pb::LendQuota::Report* report = request->add_reports();
  report->set_shard(ShardNumber(shard));
  *report->mutable_account() = account;
}

// Replaces the request's reports with those of the holders. They are read first, so that refusals
// under a full quota write nothing there. False: a shard cannot take part now.
Task<absl::StatusOr<bool>> RecallGrants(ShardClient& client, FileSystemId fs,
                                        const pb::LendQuotaResult& lent, pb::LendQuota* request) {
  pb::Operation read;
  *read.mutable_read_quotas()->add_ids() = request->id();
  std::vector<pb::SegmentRequest> reads;
  for (const auto& holder : lent.holders())
    reads.push_back(SegmentFor(ShardId(fs, holder.shard()), read));
  auto results = co_await client.AskAll(reads);
  if (!results.ok()) co_return results.status();

  pb::Operation sync;
  *sync.mutable_sync_quota()->mutable_id() = request->id();
  *sync.mutable_sync_quota()->mutable_record() = lent.record();
  sync.mutable_sync_quota()->set_revision(lent.revision());
  std::vector<pb::SegmentRequest> syncs;
  request->clear_reports();
  for (int i = 0; i < lent.holders_size(); ++i) {
    if ((*results)[i].error() != pb::FS_OK) co_return false;
    const pb::QuotaAccount& account = (*results)[i].quotas().quotas(0).account();
    if (MustSync(account, lent.record(), lent.holders(i).granted())) {
      *sync.mutable_sync_quota()->mutable_recall() = lent.holders(i).granted();
      syncs.push_back(SegmentFor(reads[i].fs_id(), sync));
    } else {
      AddReport(reads[i].fs_id(), account, request);
    }
  }
  results = co_await client.AskAll(syncs);
  if (!results.ok()) co_return results.status();
  for (size_t i = 0; i < syncs.size(); ++i) {
    if ((*results)[i].error() != pb::FS_OK) co_return false;
    AddReport(syncs[i].fs_id(), (*results)[i].quotas().quotas(0).account(), request);
  }
  co_return true;
}

}  // namespace

Task<absl::StatusOr<bool>> BorrowQuota(ShardClient& client, FileSystemId shard,
                                       pb::QuotaShortfall shortfall, pb::Travel* travel) {
  pb::Operation operation;
  pb::LendQuota& request = *operation.mutable_lend_quota();
  *request.mutable_id() = shortfall.id();
  *request.mutable_need() = shortfall.need();
  if (shortfall.has_first_record()) *request.mutable_first_record() = shortfall.first_record();
  request.set_borrower(ShardNumber(shard));
  AddReport(shard, shortfall.account(), &request);
  bool has_recalled = false;
  for (int round = 0; round < kMaxLendingRounds; ++round) {
    const auto result = co_await client.Ask(SegmentFor(WholeFileSystem(shard), operation));
    if (!result.ok()) co_return result.status();
    if (result->error() != pb::FS_OK) co_return false;
    const pb::LendQuotaResult& lent = result->lend_quota();
    if (lent.has_grant()) *travel->mutable_quota_grant() = lent.grant();
    travel->set_quota_exhausted(has_recalled && lent.exhausted());
    if (lent.has_grant() || travel->quota_exhausted()) co_return true;
    const absl::StatusOr<bool> recalled = co_await RecallGrants(client, shard, lent, &request);
    if (!recalled.ok()) co_return recalled;
    if (!*recalled || !AnyPositive(lent.record().limit())) break;
    has_recalled = lent.exhausted();
  }
  co_return false;
}

Task<absl::Status> SumQuotaUsage(ShardClient& client, pb::Attributes* attributes) {
  const FileSystemId fs = attributes->file().fs_id();
  pb::Operation read;
  for (const pb::QuotaStatus& quota : attributes->quotas())
    *read.mutable_read_quotas()->add_ids() = quota.id();
  std::vector<pb::SegmentRequest> reads;
  for (uint32_t shard = 0; shard < ShardCount(fs); ++shard) {
    if (shard != ShardNumber(fs)) reads.push_back(SegmentFor(ShardId(fs, shard), read));
  }
  const auto results = co_await client.AskAll(std::move(reads));
  if (!results.ok()) co_return results.status();
  for (const pb::OperationResult& result : *results) {
    if (result.error() != pb::FS_OK)
      co_return absl::UnavailableError("a shard did not report its quota usage");
    for (int i = 0; i < attributes->quotas_size(); ++i) {
      pb::QuotaAmount& used = *attributes->mutable_quotas(i)->mutable_account()->mutable_used();
      used = Plus(used, result.quotas().quotas(i).account().used());
    }
  }
  co_return absl::OkStatus();
}

}  // namespace openefs::metadata
