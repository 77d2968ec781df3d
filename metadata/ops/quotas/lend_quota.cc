#include "metadata/ops/quotas/lend_quota.h"

#include "common/quota_amount.h"
#include "metadata/ops/quotas/quota_records.h"
#include "metadata/rules.h"
#include "metadata/schema/quotas.h"

namespace openefs::metadata {
namespace {

// A grant is what is free, divided by this and by the number of borrowers. Grants thus shrink near
// the limit, and little has to be recalled.
constexpr int64_t kGrantDivisor = 4;

using AccountReport = pb::LendQuota::Report;

class Ledger {
 public:
  Ledger(OperationContext& context, const pb::QuotaId& id, const pb::QuotaRecord& quota)
      : txn_(context.txn),
        key_(QuotaKey(context.fs_id, KeyTag::kQuotaLedger, id)),
        limit_(quota.limit()) {
    if (txn_.GetRecord(key_, &ledger_) && ledger_.version() == quota.version()) return;
    ledger_.Clear();
    ledger_.set_version(quota.version());
    for (uint32_t i = 0; i < ShardCount(context.fs_id); ++i) ledger_.add_shards();
  }

  // An overdraft is entered as granted. The shard has spent it already, so it gains nothing.
  void Enter(const AccountReport& report) {
    if (report.account().version() != ledger_.version()) return;
    pb::QuotaLedger::Entry& entry = EntryOf(report);
    *entry.mutable_granted() = MaxAmount(entry.granted(), SpentBy(report.account()));
    *entry.mutable_returned() = MaxAmount(entry.returned(), report.account().returned());
  }

  // Every shard has reported, and so has given up the grants of earlier versions.
  bool IsComplete() const {
    return std::ranges::all_of(ledger_.shards(), &pb::QuotaLedger::Entry::has_granted);
  }

  // Returns the borrower's new total. Nothing: too little is free.
  std::optional<pb::QuotaAmount> Grant(const AccountReport& borrower, const pb::QuotaAmount& need) {
    pb::QuotaLedger::Entry& entry = EntryOf(borrower);
    const pb::QuotaAmount missing =
        Masked(Minus(Plus(SpentBy(borrower.account()), need), entry.granted()), limit_);
    pb::QuotaAmount free = limit_;
    for (const auto& each : ledger_.shards()) free = Minus(free, HeldBy(each));
    if (AnyPositive(Masked(Minus(missing, free), missing))) return std::nullopt;
    entry.set_has_borrowed(true);
    const int64_t parts =
        kGrantDivisor *
        std::ranges::count_if(ledger_.shards(), &pb::QuotaLedger::Entry::has_borrowed);
    const pb::QuotaAmount part = MakeAmount(free.bytes() / parts, free.files() / parts);
    *entry.mutable_granted() = Plus(entry.granted(), Masked(MaxAmount(missing, part), missing));
    return entry.granted();
  }

  // Until it is complete, only the missing reports help.
  void ListHolders(uint32_t borrower, pb::LendQuotaResult* result) const {
    const bool is_complete = IsComplete();
    uint32_t shard = 0;
    for (const auto& entry : ledger_.shards()) {
      if (shard == borrower || (is_complete ? AnyPositive(HeldBy(entry)) : !entry.has_granted())) {
        pb::LendQuotaResult::Holder* holder = result->add_holders();
        holder->set_shard(shard);
        *holder->mutable_granted() = entry.granted();
      }
      ++shard;
    }
  }

  void Store() { txn_.PutRecord(key_, ledger_); }

 private:
  pb::QuotaAmount HeldBy(const pb::QuotaLedger::Entry& entry) const {
    return Masked(Minus(entry.granted(), entry.returned()), limit_);
  }
  pb::QuotaLedger::Entry& EntryOf(const AccountReport& report) {
    return *ledger_.mutable_shards(static_cast<int>(report.shard()));
  }

  Transaction& txn_;
  const std::string key_;
  const pb::QuotaAmount limit_;
  pb::QuotaLedger ledger_;
};

bool HasExpired(const OperationContext& context, const pb::LendQuota& request, uint64_t version) {
  return version <= LoadQuotaHead(context.txn, context.fs_id).expired_version() ||
         std::ranges::any_of(request.reports(), [version](const AccountReport& report) {
           return report.account().expired() && report.account().version() == version;
         });
}

// A late request may bring back a quota that was deleted. The job then deletes it again.
bool BringsFirstRecord(const OperationContext& context, const pb::LendQuota& request) {
  return context.environment.rules >= kRulesDefaultQuotas && request.has_first_record() &&
         request.id().kind() == pb::QuotaId::DIRECTORY &&
         IsValidQuota(request.id(), request.first_record()) &&
         LoadQuotaHead(context.txn, context.fs_id).quotas() < kMaxQuotas;
}

}  // namespace

pb::FsError LendQuotaOp::Apply(OperationContext& context, const Request& request,
                               pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  const auto& reports = request.reports();
  const auto own = std::ranges::find(reports, request.borrower(), &AccountReport::shard);
  const auto is_known = [fs](const AccountReport& report) {
    return report.shard() < ShardCount(fs);
  };
  if (!IsSharded(fs) || ShardNumber(fs) != 0 || own == reports.end() ||
      !std::ranges::all_of(reports, is_known))
    return pb::FS_INVAL;
  if (pb::FsError error = CheckQuotasWritable(context); error != pb::FS_OK) return error;
  pb::LendQuotaResult& lent = *result->mutable_lend_quota();
  pb::QuotaRecord& quota = *lent.mutable_record();
  quota = LoadQuota(context.txn, fs, request.id());
  if (quota.version() != 0 && HasExpired(context, request, quota.version()))
    StoreNewVersion(context.txn, fs, request.id(), &quota);
  if (quota.version() == 0 && BringsFirstRecord(context, request)) {
    quota = request.first_record();
    StoreNewVersion(context.txn, fs, request.id(), &quota);
  }
  lent.set_revision(LoadQuotaHead(context.txn, fs).revision());
  if (quota.version() == 0 || own->account().version() != quota.version()) {
    lent.add_holders()->set_shard(request.borrower());  // its copy is out of date
    return pb::FS_OK;
  }
  Ledger ledger(context, request.id(), quota);
  for (const AccountReport& report : reports) ledger.Enter(report);
  if (const auto granted =
          ledger.IsComplete() ? ledger.Grant(*own, request.need()) : std::nullopt) {
    *lent.mutable_grant()->mutable_id() = request.id();
    lent.mutable_grant()->set_version(quota.version());
    lent.mutable_grant()->set_shard(request.borrower());
    *lent.mutable_grant()->mutable_granted() = *granted;
  } else {
    lent.set_exhausted(ledger.IsComplete());
    ledger.ListHolders(request.borrower(), &lent);
  }
  ledger.Store();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
