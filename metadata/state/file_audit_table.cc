#include "metadata/state/file_audit_table.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/shards.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

// What an event is charged for its key and the store's bookkeeping.
constexpr uint64_t kFileAuditRowBytes = 48;
// The smallest events of this number outweigh the largest one, so a full log never grows.
constexpr int kMaxEvictionsPerEvent = 64;
// Activity is seldom spread evenly, so no shard gets less than this fraction of the log.
constexpr uint32_t kMaxFileAuditShares = 16;

std::string FileAuditHeadKey(FileSystemId fs) { return keys::Prefix(fs, KeyTag::kFileAuditHead); }
std::string FileAuditEventKey(FileSystemId fs, uint64_t number) {
  return KeyBuilder(fs, KeyTag::kFileAuditEvent).U64(~number);
}
std::string DirectoryRemovalKey(FileSystemId fs, InodeId directory) {
  return KeyBuilder(fs, KeyTag::kFileAuditRemoval).U64(directory);
}

bool RemovesDirectory(const pb::FileAuditEvent& event) {
  return event.kind() == pb::FileAuditEvent::REMOVE && event.type() == pb::DIRECTORY;
}

uint64_t NextFileAuditTime(const OperationContext& context, const pb::FileAuditHead& head) {
  const uint64_t time_ns = std::max(static_cast<uint64_t>(context.environment.wall_time_ns),
                                    head.newest_ns() + kMaxShards);
  return time_ns - time_ns % kMaxShards + ShardNumber(context.fs_id);
}

void EvictFileAuditEvent(Transaction& txn, FileSystemId fs, pb::FileAuditHead& head) {
  std::string key = FileAuditEventKey(fs, head.first());
  std::string value;
  if (!txn.Get(key, &value)) CorruptRecord(key);
  if (const auto event = ParseStored<pb::FileAuditEvent>(key, value); RemovesDirectory(event)) {
    // A restore may have brought the directory back, and a later event removed it again.
    std::string removal = DirectoryRemovalKey(fs, event.inode());
    if (std::string number; txn.Get(removal, &number) && DecodeU64(number) == head.first())
      txn.Delete(std::move(removal));
  }
  txn.Delete(std::move(key));
  head.set_first(head.first() + 1);
  head.set_bytes(head.bytes() - value.size() - kFileAuditRowBytes);
}

void PushFileAuditEvent(Transaction& txn, FileSystemId fs, const pb::FileAuditEvent& event,
                        pb::FileAuditHead& head) {
  std::string value = event.SerializeAsString();
  head.set_bytes(head.bytes() + value.size() + kFileAuditRowBytes);
  txn.Put(FileAuditEventKey(fs, head.end()), std::move(value));
  if (RemovesDirectory(event))
    txn.Put(DirectoryRemovalKey(fs, event.inode()), EncodeU64(head.end()));
  head.set_end(head.end() + 1);
  head.set_newest_ns(event.time_ns());
}

}  // namespace

pb::AuditedPath FindAuditedPath(const Transaction& txn, FileSystemId fs, InodeId directory) {
  pb::AuditedPath path;
  std::string& names = *path.mutable_names();
  InodeId at = WholeDirectory(directory);
  pb::InodeRecord record;
  for (int depth = 0; depth < kMaxAuditedNames && names.size() < kMaxAuditedPathBytes; ++depth) {
    if (at == kRootInode || ShardIdOfInode(fs, at) != fs) break;
    if (!txn.GetRecord(keys::Inode(fs, at), &record)) break;
    names.insert(0, "/" + record.name_in_parent());
    at = record.parent();
  }
  path.set_base(at);
  return path;
}

pb::FileAuditHead LoadFileAuditHead(const Transaction& txn, FileSystemId fs) {
  pb::FileAuditHead head;
  return txn.GetRecord(FileAuditHeadKey(fs), &head) ? head : pb::FileAuditHead();
}

pb::FileAuditEvent LoadFileAuditEvent(const Transaction& txn, FileSystemId fs, uint64_t number) {
  const std::string key = FileAuditEventKey(fs, number);
  pb::FileAuditEvent event;
  if (!txn.GetRecord(key, &event)) CorruptRecord(key);
  return event;
}

std::optional<pb::FileAuditEvent> FindDirectoryRemoval(const Transaction& txn, FileSystemId fs,
                                                       InodeId directory) {
  std::string number;
  if (!txn.Get(DirectoryRemovalKey(fs, directory), &number)) return std::nullopt;
  return LoadFileAuditEvent(txn, fs, DecodeU64(number));
}

void AppendFileAuditEvent(OperationContext& context, pb::FileAuditEvent event) {
  const FileSystemId fs = context.fs_id;
  pb::FileAuditHead head = LoadFileAuditHead(context.txn, fs);
  event.set_time_ns(NextFileAuditTime(context, head));
  if (context.audit->lacks_room()) {
    head.set_dropped(head.dropped() + 1);
    head.set_last_dropped_ns(event.time_ns());
  } else {
    PushFileAuditEvent(context.txn, fs, event, head);
  }
  const uint64_t share = context.audit->log_bytes() / std::min(ShardCount(fs), kMaxFileAuditShares);
  for (int i = 0; i < kMaxEvictionsPerEvent && head.bytes() > share; ++i)
    EvictFileAuditEvent(context.txn, fs, head);
  context.txn.PutRecord(FileAuditHeadKey(fs), head);
}

bool PurgeFileAudit(OperationContext& context, FileSystemId fs) {
  if (context.environment.rules < kRulesFileAudit) return true;
  pb::FileAuditHead head;
  if (!context.txn.GetRecord(FileAuditHeadKey(fs), &head)) return true;
  while (head.first() < head.end() && !MustPause(context))
    EvictFileAuditEvent(context.txn, fs, head);
  if (head.first() < head.end()) {
    context.txn.PutRecord(FileAuditHeadKey(fs), head);
    return false;
  }
  context.txn.Delete(FileAuditHeadKey(fs));
  return true;
}

}  // namespace openefs::metadata
