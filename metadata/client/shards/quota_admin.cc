#include "metadata/client/shards/quota_admin.h"

#include <numeric>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "common/violations.h"
#include "metadata/client/refusal.h"
#include "metadata/client/shards/shard_client.h"
#include "metadata/contract/part_refs.h"

namespace openefs::metadata {
namespace {

// Longer than an election.
constexpr int64_t kQuotaTimeoutMs = 10'000;
constexpr int kMaxQuotaConflicts = 16;

absl::Status StatusOfQuotaError(pb::FsError error) {
  switch (error) {
    case pb::FS_OK:
      return absl::OkStatus();
    case pb::FS_NOENT:
    case pb::FS_STALE:
      return absl::NotFoundError("the file system or directory does not exist");
    case pb::FS_NOT_SAME:
      return absl::AbortedError("the quota has changed");
    case pb::FS_DELAY:
      return absl::UnavailableError("a snapshot is being taken or restored");
    case pb::FS_ROFS:
      return absl::FailedPreconditionError("A replica has the quotas of its source.");
    case pb::FS_RESOURCE:
      return absl::FailedPreconditionError(
          absl::StrCat("A file system has at most ", kMaxQuotas, " quotas."));
    default:
      return absl::InternalError("refused: " + pb::FsError_Name(error));
  }
}

void AddShardToPage(uint32_t shard, const pb::QuotasResult& read, QuotaPage* page) {
  page->is_pinned |= read.pinned();
  if (read.has_unlabelled()) page->unlabelled_shards.push_back(shard);
  for (int i = 0; i < read.quotas_size(); ++i) {
    const pb::QuotaStatus& status = read.quotas(i);
    QuotaSummary& quota = page->quotas.at(i);
    quota.used = Plus(quota.used, status.account().used());
    if (status.has_directory()) quota.directory = status.directory();
    if (status.record().version() != quota.record.version()) quota.outdated_shards.push_back(shard);
    if (status.uncounted()) quota.uncounted_shards.push_back(shard);
    quota.is_overdrawn |= status.account().version() != 0 &&
                          AnyPositive(Masked(OverdraftOf(status.account()), quota.record.limit()));
  }
}

// Of a quota on Max I/O whose labelling may be about to end.
std::optional<pb::FileRef> RootInTransition(const QuotaSummary& quota) {
  if (!quota.directory.has_value() || !IsSharded(quota.directory->file().fs_id())) return {};
  if (quota.record.state() == pb::QuotaRecord::ACTIVE || !quota.uncounted_shards.empty()) return {};
  return quota.directory->file();
}

bool IsInForce(const pb::QuotaRecord& record) {
  return record.version() != 0 && record.state() != pb::QuotaRecord::DELETING;
}

pb::QuotaRecord DeletedQuota() {
  pb::QuotaRecord record;
  record.set_state(pb::QuotaRecord::DELETING);
  return record;
}

pb::ReadQuotas ReadOfOneQuota(const pb::QuotaId& id) {
  pb::ReadQuotas request;
  *request.add_ids() = id;
  return request;
}

}  // namespace

bool QuotaSummary::IsSettled() const {
  if (!outdated_shards.empty()) return false;
  if (!Exists()) return true;
  return record.state() == pb::QuotaRecord::ACTIVE && uncounted_shards.empty() && !is_overdrawn &&
         IsDirectory() == HasLabelledRoot();
}

// ---- calls

QuotaAdmin::Results QuotaAdmin::Run(std::vector<pb::SegmentRequest> segments,
                                    bool ignores_missing) {
  const auto answers = std::make_shared<Inbox<std::pair<size_t, ShardClient::Response>>>(signal_);
  for (size_t i = 0; i < segments.size(); ++i) {
    client_.Execute(std::make_unique<pb::SegmentRequest>(std::move(segments[i])),
                    [answers, i](auto response) {
                      answers->Put({i, std::move(response)});
                    });
  }
  std::vector<pb::OperationResult> results(segments.size());
  for (size_t i = 0; i < results.size(); ++i) {
    auto answer = answers->Take(kQuotaTimeoutMs);
    if (!answer) return absl::UnavailableError("the metadata service does not answer");
    const auto& [place, response] = *answer;
    if (!response.ok()) return response.status();
    if ((*response)->results().empty()) return absl::InternalError("the reply has no result");
    results[place] = std::move(*(*response)->mutable_results()->rbegin());
    if (!results[place].violation().empty()) return ViolationStatus(results[place].violation());
    const pb::FsError error = results[place].error();
    absl::Status status = WithRefusal(StatusOfQuotaError(error), error);
    if (!status.ok() && !(ignores_missing && absl::IsNotFound(status))) return status;
  }
  return results;
}

QuotaAdmin::Results QuotaAdmin::RunIn(const std::vector<uint32_t>& shards,
                                      const pb::Operation& operation) {
  std::vector<pb::SegmentRequest> segments;
  segments.reserve(shards.size());
  for (const uint32_t shard : shards)
    segments.push_back(SegmentFor(ShardId(fs_, shard), operation));
  return Run(std::move(segments));
}

std::vector<uint32_t> QuotaAdmin::OtherShards() const {
  std::vector<uint32_t> shards(ShardCount(fs_) - 1);
  std::iota(shards.begin(), shards.end(), 1);
  return shards;
}

// ---- reading

absl::StatusOr<QuotaPage> QuotaAdmin::Read(const pb::ReadQuotas& request) {
  pb::Operation operation;
  *operation.mutable_read_quotas() = request;
  const Results first = RunIn({0}, operation);
  if (!first.ok()) return first.status();
  const pb::QuotasResult& original = first->front().quotas();
  QuotaPage page;
  operation.mutable_read_quotas()->Clear();
  for (const pb::QuotaStatus& status : original.quotas()) {
    QuotaSummary& quota = page.quotas.emplace_back();
    quota.id = status.id();
    quota.record = status.record();
    quota.revision = original.revision();
    *operation.mutable_read_quotas()->add_ids() = status.id();
  }
  AddShardToPage(0, original, &page);
  if (page.quotas.empty() && original.revision() == 0) return page;  // it never had one
  const Results others = RunIn(OtherShards(), operation);
  if (!others.ok()) return others.status();
  for (uint32_t i = 0; i < others->size(); ++i) AddShardToPage(i + 1, (*others)[i].quotas(), &page);
  return page;
}

absl::StatusOr<QuotaSummary> QuotaAdmin::Find(const pb::QuotaId& id) {
  absl::StatusOr<QuotaPage> page = Read(ReadOfOneQuota(id));
  if (!page.ok()) return page.status();
  return std::move(page->quotas.at(0));
}

absl::StatusOr<QuotaPage> QuotaAdmin::List(const std::optional<pb::QuotaId>& after,
                                           uint32_t limit) {
  pb::ReadQuotas request;
  if (after.has_value()) *request.mutable_after() = *after;
  request.set_limit(limit);
  return Read(request);
}

absl::StatusOr<QuotaPage> QuotaAdmin::ListAll() {
  absl::StatusOr<QuotaPage> all = List(std::nullopt, kMaxQuotasRead);
  if (!all.ok()) return all;
  for (size_t last = all->quotas.size(); last == kMaxQuotasRead;) {
    const auto page = List(all->quotas.back().id, kMaxQuotasRead);
    if (!page.ok()) return page.status();
    all->quotas.insert(all->quotas.end(), page->quotas.begin(), page->quotas.end());
    last = page->quotas.size();
  }
  return all;
}

// ---- changing

absl::Status QuotaAdmin::Put(const pb::QuotaId& id, const pb::QuotaAmount& limit,
                             const std::string& source) {
  return PutUnlessTaken(id, limit, source, /*kind=*/"");
}

absl::Status QuotaAdmin::Delete(const pb::QuotaId& id) {
  return DeleteUnlessTaken(id, /*kind=*/"");
}

absl::Status QuotaAdmin::PutUnlessTaken(const pb::QuotaId& id, const pb::QuotaAmount& limit,
                                        const std::string& source, const std::string& kind) {
  return Change(id, [&](pb::QuotaRecord* record) {
    if (IsInForce(*record)) {
      if (!record->source().starts_with(kind)) return false;
      if (IsSameAmount(record->limit(), limit) && record->source() == source) return false;
    }
    if (record->state() == pb::QuotaRecord::DELETING) record->set_state(pb::QuotaRecord::COUNTING);
    *record->mutable_limit() = limit;
    record->set_source(source);
    return true;
  });
}

absl::Status QuotaAdmin::DeleteUnlessTaken(const pb::QuotaId& id, const std::string& kind) {
  return Change(id, [&](pb::QuotaRecord* record) {
    if (!IsInForce(*record) || !record->source().starts_with(kind)) return false;
    *record = DeletedQuota();
    return true;
  });
}

absl::Status QuotaAdmin::PutDefaults(const pb::PutDefaultQuotas& defaults) {
  pb::Operation operation;
  *operation.mutable_put_default_quotas() = defaults;
  std::vector<uint32_t> shards = OtherShards();
  shards.push_back(0);
  return RunIn(shards, operation).status();
}

absl::Status QuotaAdmin::Change(const pb::QuotaId& id,
                                absl::FunctionRef<bool(pb::QuotaRecord*)> edit) {
  for (int attempt = 0; attempt < kMaxQuotaConflicts; ++attempt) {
    const absl::StatusOr<QuotaSummary> quota = Find(id);
    if (!quota.ok()) return quota.status();
    pb::QuotaRecord record = quota->record;
    if (!edit(&record)) return absl::OkStatus();
    if (const auto& directory = quota->directory) {
      const auto parent = Find(MakeQuotaId(pb::QuotaId::DIRECTORY, directory->parent()));
      if (!parent.ok()) return parent.status();
      record.set_outer_tree(parent->directory.value_or(pb::QuotaStatus::Directory()).tree());
    } else if (quota->IsDirectory() && !quota->Exists()) {
      return StatusOfQuotaError(pb::FS_NOENT);
    }
    if (absl::Status stored = Store(*quota, record); !absl::IsAborted(stored)) return stored;
  }
  return absl::UnavailableError("the quota keeps changing");
}

absl::Status QuotaAdmin::Store(const QuotaSummary& quota, std::optional<pb::QuotaRecord> record) {
  pb::Operation operation;
  pb::PutQuota& put = *operation.mutable_put_quota();
  *put.mutable_id() = quota.id;
  put.set_revision(quota.revision);
  if (record.has_value()) *put.mutable_record() = *std::move(record);
  return RunIn({0}, operation).status();
}

absl::Status QuotaAdmin::Sync(const QuotaSummary& quota, const std::vector<uint32_t>& shards,
                              const pb::QuotaRecord& record) {
  pb::Operation operation;
  pb::SyncQuota& sync = *operation.mutable_sync_quota();
  *sync.mutable_id() = quota.id;
  sync.set_revision(quota.revision);
  *sync.mutable_record() = record;
  return RunIn(shards, operation).status();
}

// ---- counting

absl::StatusOr<bool> QuotaAdmin::Advance(const pb::QuotaId& id) {
  absl::StatusOr<QuotaPage> page = Read(ReadOfOneQuota(id));
  // The stripes of a root enter the queues only when its transaction has ended everywhere, which a
  // process that died has not waited for. Reading the root completes it.
  if (const auto root = page.ok() ? RootInTransition(page->quotas.at(0)) : std::nullopt) {
    pb::Operation read;
    read.mutable_get_attr();
    OPENEFS_RETURN_IF_ERROR(Run({SegmentAt(*root, read)}, /*ignores_missing=*/true).status());
    page = Read(ReadOfOneQuota(id));
  }
  if (!page.ok()) return page.status();
  const QuotaSummary& quota = page->quotas.at(0);
  if (quota.IsSettled()) return false;
  // A replica counts its owners ahead of a failover. Everything else waits for the pin to go.
  if (page->is_pinned && (quota.IsDirectory() || quota.uncounted_shards.empty())) return false;
  absl::Status stepped = page->is_pinned ? CountOwners(quota) : Step(quota, *page);
  if (!stepped.ok() && !absl::IsAborted(stepped)) return stepped;
  return true;
}

absl::Status QuotaAdmin::Step(const QuotaSummary& quota, const QuotaPage& page) {
  if (!quota.outdated_shards.empty()) return Sync(quota, quota.outdated_shards, quota.record);
  if (quota.directory.has_value() && quota.HasLabelledRoot() == quota.IsDeleting())
    return LabelInodes({{quota.directory->file(), ""}}).status();
  if (quota.IsDeleting()) {
    if (quota.IsDirectory() && quota.used.files() > 0 && !page.unlabelled_shards.empty())
      return Label(page.unlabelled_shards, std::nullopt);
    OPENEFS_RETURN_IF_ERROR(Sync(quota, OtherShards(), pb::QuotaRecord()));
    return Store(quota, std::nullopt);
  }
  if (quota.IsDirectory() && !quota.directory.has_value()) return Store(quota, DeletedQuota());
  if (!quota.uncounted_shards.empty())
    return quota.IsDirectory() ? Label(quota.uncounted_shards, quota.id.number())
                               : CountOwners(quota);
  // The new version also voids the grants that shard 0 made without knowing of an overdraft.
  pb::QuotaRecord active = quota.record;
  active.set_state(pb::QuotaRecord::ACTIVE);
  return Store(quota, active);
}

absl::Status QuotaAdmin::CountOwners(const QuotaSummary& quota) {
  pb::Operation operation;
  operation.mutable_count_owners();
  return RunIn(quota.uncounted_shards, operation).status();
}

absl::Status QuotaAdmin::Label(const std::vector<uint32_t>& shards, std::optional<InodeId> tree) {
  const auto next_step = [&](uint32_t shard, const std::vector<InodeId>& labelled) {
    pb::Operation operation;
    pb::LabelTree& label = *operation.mutable_label_tree();
    if (tree.has_value()) label.set_tree(*tree);
    label.set_position(positions_[shard]);
    for (const InodeId inode : labelled) label.add_labelled(inode);
    return SegmentFor(ShardId(fs_, shard), std::move(operation));
  };
  std::vector<pb::SegmentRequest> segments;
  segments.reserve(shards.size());
  for (const uint32_t shard : shards) segments.push_back(next_step(shard, {}));
  const Results steps = Run(std::move(segments));
  if (!steps.ok()) return steps.status();
  auto labelled = LabelDeferred(*steps);
  if (!labelled.ok()) return labelled.status();
  std::vector<pb::SegmentRequest> confirmations;
  for (size_t i = 0; i < shards.size(); ++i) {
    const pb::LabelTreeResult& step = (*steps)[i].label_tree();
    positions_[shards[i]] = step.position();
    if (!step.deferred().empty())
      confirmations.push_back(next_step(shards[i], (*labelled)[step.directory().inode()]));
  }
  return Run(std::move(confirmations)).status();
}

// Transactions lock their directory, so each round takes one entry of each.
absl::StatusOr<std::map<InodeId, std::vector<InodeId>>> QuotaAdmin::LabelDeferred(
    const std::vector<pb::OperationResult>& steps) {
  std::map<InodeId, std::vector<InodeId>> labelled;
  for (int round = 0;; ++round) {
    std::vector<std::pair<pb::FileRef, std::string>> names;
    for (const pb::OperationResult& result : steps) {
      const pb::LabelTreeResult& step = result.label_tree();
      if (round < step.deferred_size())
        names.emplace_back(step.directory(), step.deferred(round).name());
    }
    if (names.empty()) return labelled;
    const Results files = LabelInodes(names);
    if (!files.ok()) return files.status();
    for (size_t i = 0; i < names.size(); ++i) {
      if ((*files)[i].has_file())
        labelled[names[i].first.inode()].push_back((*files)[i].file().inode());
    }
  }
}

// A transaction is answered before all its shards have applied it. Reading its inodes waits for
// that.
QuotaAdmin::Results QuotaAdmin::LabelInodes(
    const std::vector<std::pair<pb::FileRef, std::string>>& names) {
  std::vector<pb::SegmentRequest> labels;
  std::vector<pb::SegmentRequest> reads;
  for (const auto& [directory, name] : names) {
    pb::Operation operation;
    operation.mutable_label_inode()->set_name(name);
    pb::SegmentRequest& read =
        reads.emplace_back(labels.emplace_back(SegmentAt(WholeRef(directory), operation)));
    read.clear_operations();
    if (!name.empty()) read.add_operations()->mutable_lookup()->set_name(name);
    read.add_operations()->mutable_get_attr();
  }
  Results files = Run(std::move(labels), /*ignores_missing=*/true);
  if (!files.ok()) return files;
  OPENEFS_RETURN_IF_ERROR(Run(std::move(reads), /*ignores_missing=*/true).status());
  return files;
}

}  // namespace openefs::metadata
