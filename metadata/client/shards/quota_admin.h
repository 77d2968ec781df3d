// Reads and changes the quotas of one file system over all its shards, and counts existing files.
// All progress is in the shards, so any process may take over, and several may work at once.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/quota_amount.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::metadata {

// A quota as all shards report it.
struct QuotaSummary {
  pb::QuotaId id;
  pb::QuotaRecord record;  // of shard 0
  uint64_t revision = 0;   // of shard 0 when it was read
  pb::QuotaAmount used;
  std::optional<pb::QuotaStatus::Directory> directory;
  std::vector<uint32_t> outdated_shards;
  std::vector<uint32_t> uncounted_shards;
  bool is_overdrawn = false;  // a shard was charged more than it was granted

  bool Exists() const { return record.version() != 0; }
  bool IsDirectory() const { return id.kind() == pb::QuotaId::DIRECTORY; }
  bool IsDeleting() const { return record.state() == pb::QuotaRecord::DELETING; }
  bool HasLabelledRoot() const { return directory.has_value() && directory->tree() == id.number(); }
  // False: QuotaAdmin::Advance has work to do.
  bool IsSettled() const;
};

struct QuotaPage {
  std::vector<QuotaSummary> quotas;
  std::vector<uint32_t> unlabelled_shards;
  bool is_pinned = false;  // a restore or a replication owns the rows
};

// Blocking; one thread at a time.
//   NOT_FOUND            The file system or the directory does not exist.
//   FAILED_PRECONDITION  It is a replica, or has too many quotas. The message is for users.
//   UNAVAILABLE          A shard did not answer in time, or a snapshot or a restore is in the way.
class QuotaAdmin {
 public:
  QuotaAdmin(MetadataClient* client, FileSystemId fs,
             std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>())
      : client_(*client), fs_(fs), signal_(std::move(signal)) {}

  // Also if there is no such quota.
  absl::StatusOr<QuotaSummary> Find(const pb::QuotaId& id);
  // `limit` is at most kMaxQuotasRead. A shorter page is the last one.
  absl::StatusOr<QuotaPage> List(const std::optional<pb::QuotaId>& after, uint32_t limit);
  absl::StatusOr<QuotaPage> ListAll();

  // These only begin a change, which Advance completes.
  absl::Status Put(const pb::QuotaId& id, const pb::QuotaAmount& limit,
                   const std::string& source = "");
  absl::Status Delete(const pb::QuotaId& id);
  // The same, unless the quota exists and its source does not begin with `kind`. So a limit that a
  // user sets at the same moment stays.
  absl::Status PutUnlessTaken(const pb::QuotaId& id, const pb::QuotaAmount& limit,
                              const std::string& source, const std::string& kind);
  absl::Status DeleteUnlessTaken(const pb::QuotaId& id, const std::string& kind);

  // Replaces the defaults of every shard. Refused with FS_NOTSUPP until the upgrade is finalized.
  absl::Status PutDefaults(const pb::PutDefaultQuotas& defaults);

  // Takes one bounded step. False: nothing was left to do.
  absl::StatusOr<bool> Advance(const pb::QuotaId& id);
  // One bounded step in each of these shards. Without `tree`: for any label, because a directory
  // that was moved out of a quota needs the label of its new place.
  absl::Status Label(const std::vector<uint32_t>& shards, std::optional<InodeId> tree);

 private:
  using Results = absl::StatusOr<std::vector<pb::OperationResult>>;

  // Sends all at once, and returns the last result of each.
  Results Run(std::vector<pb::SegmentRequest> segments, bool ignores_missing = false);
  Results RunIn(const std::vector<uint32_t>& shards, const pb::Operation& operation);
  std::vector<uint32_t> OtherShards() const;
  absl::StatusOr<QuotaPage> Read(const pb::ReadQuotas& request);

  // Reads, edits and stores the record until nobody interferes. False from `edit`: it stays.
  absl::Status Change(const pb::QuotaId& id, absl::FunctionRef<bool(pb::QuotaRecord*)> edit);
  // ABORTED: the quota has changed since it was read. Without a record these remove it.
  absl::Status Store(const QuotaSummary& quota, std::optional<pb::QuotaRecord> record);
  absl::Status Sync(const QuotaSummary& quota, const std::vector<uint32_t>& shards,
                    const pb::QuotaRecord& record);

  absl::Status Step(const QuotaSummary& quota, const QuotaPage& page);
  absl::Status CountOwners(const QuotaSummary& quota);
  Results LabelInodes(const std::vector<std::pair<pb::FileRef, std::string>>& names);
  // Returns, by directory, the inodes that were labelled. Others may have the listed names by now.
  absl::StatusOr<std::map<InodeId, std::vector<InodeId>>> LabelDeferred(
      const std::vector<pb::OperationResult>& steps);

  MetadataClient& client_;
  const FileSystemId fs_;
  const std::shared_ptr<StopSignal> signal_;
  std::map<uint32_t, std::string> positions_;  // by shard, in its queue
};

}  // namespace openefs::metadata
