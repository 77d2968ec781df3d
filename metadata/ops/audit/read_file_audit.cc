#include "metadata/ops/audit/read_file_audit.h"

#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/state/file_audit_table.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

// A page ends after so many rows or bytes. One more event stays within the bounds of a read.
constexpr uint64_t kFileAuditPageRows = 16'000;
constexpr size_t kFileAuditPageBytes = size_t{512} << 10;
// How far a directory is searched for the name of a file.
constexpr int kMaxSearchedEntries = 10'000;

// The present names of files, from one scan of each directory.
class FileNames {
 public:
  FileNames(const Transaction* txn, FileSystemId fs) : txn_(txn), fs_(fs) {}

  void Complete(pb::FileAuditEvent& event) {
    const auto [names, is_new] = by_directory_.try_emplace(event.directory());
    if (is_new) {
      Scan(event.directory(), names->second);
      if (IsSharded(fs_) && MayHaveParts(event.directory()))
        Scan(PartOf(event.directory(), ShardNumber(fs_)), names->second);
    }
    const auto name = names->second.find(event.inode());
    if (name == names->second.end()) return;
    absl::StrAppend(event.mutable_path()->mutable_names(), "/", name->second);
    event.clear_lacks_name();
  }

 private:
  using Names = absl::flat_hash_map<InodeId, std::string>;

  void Scan(InodeId directory, Names& names) const {
    const std::string prefix = keys::DirentsByCookie(fs_, directory);
    const auto row = txn_->Scan(prefix, PrefixEnd(prefix));
    for (int i = 0; i < kMaxSearchedEntries && row->Valid(); ++i, row->Next()) {
      const auto entry = ParseStored<pb::DirentRecord>(row->Key(), row->Value());
      names.try_emplace(entry.inode(), entry.name());
    }
  }

  const Transaction* txn_;
  FileSystemId fs_;
  absl::flat_hash_map<InodeId, Names> by_directory_;
};

// The number of the first event after `time_ns`, by binary search.
uint64_t FirstEventAfter(const OperationContext& context, const pb::FileAuditHead& head,
                         uint64_t time_ns) {
  if (time_ns >= head.newest_ns()) return head.end();
  uint64_t low = head.first();
  uint64_t high = head.end();
  while (low < high) {
    const uint64_t middle = low + (high - low) / 2;
    if (LoadFileAuditEvent(context.txn, context.fs_id, middle).time_ns() > time_ns) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
}

}  // namespace

pb::FsError ReadFileAuditOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult* result) {
  if (request.limit() == 0) return pb::FS_INVAL;
  const Transaction& txn = context.txn;
  const uint64_t last_row = txn.rows() + kFileAuditPageRows;
  const pb::FileAuditHead head = LoadFileAuditHead(txn, context.fs_id);
  pb::FileAuditResult& page = *result->mutable_file_audit();
  *page.mutable_head() = head;
  if (head.first() < head.end())
    page.set_oldest_ns(LoadFileAuditEvent(txn, context.fs_id, head.first()).time_ns());
  FileNames names(&txn, context.fs_id);
  size_t bytes = 0;
  for (uint64_t end = FirstEventAfter(context, head, request.newest_ns()); end > head.first();) {
    if (std::cmp_equal(page.events_size(), request.limit()) || bytes >= kFileAuditPageBytes ||
        txn.rows() >= last_row)
      return pb::FS_OK;
    pb::FileAuditEvent event = LoadFileAuditEvent(txn, context.fs_id, --end);
    if (event.time_ns() < request.oldest_ns()) break;
    if (event.lacks_name()) names.Complete(event);
    bytes += event.ByteSizeLong();
    *page.add_events() = std::move(event);
  }
  page.set_end(true);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
