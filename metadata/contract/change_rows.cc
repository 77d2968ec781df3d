#include "metadata/contract/change_rows.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/acl/stored.h"
#include "common/limits.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "common/snapshots.h"
#include "metadata/contract/big_endian.h"
#include "metadata/contract/cuts.h"
#include "metadata/contract/quota_rows.h"

namespace openefs::metadata {
namespace {

constexpr size_t kChangeKeyHeadBytes = sizeof(ChangeTag) + sizeof(InodeId);
constexpr size_t kMaxChangeKeyBytes = kChangeKeyHeadBytes + kMaxNameBytes;

// Counters that come from a stream leave half of their range to the receiver.
constexpr uint64_t kMaxStreamedInode = uint64_t{1} << (kFileIdCounterBits - 1);
constexpr uint64_t kMaxStreamedCookie = uint64_t{1} << (kInodeCounterBits - 1);
constexpr uint64_t kMaxStreamedGeneration = uint64_t{1} << 63;

// What is wrong with a row. Null: nothing.
using RowFault = const char*;

bool IsStreamedName(absl::string_view name, size_t max_bytes) {
  return !name.empty() && name.size() <= max_bytes && name.find('\0') == absl::string_view::npos;
}

bool IsStreamedFileName(absl::string_view name) {
  return IsStreamedName(name, kMaxNameBytes) && name != "." && name != ".." &&
         name.find('/') == absl::string_view::npos;
}

// Of any shard, and not of a part.
bool IsFileNumber(FileSystemId fs, InodeId inode) {
  const uint64_t counter = MakeInodeId(0, inode);
  return ShardOf(inode) < ShardCount(fs) && counter != 0 && counter < kMaxStreamedInode;
}

bool BelongsToShard(FileSystemId shard, const ChangeKey& key) {
  if (key.tag == ChangeTag::kQuota) return key.inode == MakeInodeId(ShardNumber(shard), 0);
  if (IsPart(key.inode) && (!IsSharded(shard) || key.tag >= ChangeTag::kExtent)) return false;
  return ShardOf(key.inode) == ShardNumber(shard) && IsFileNumber(shard, WholeDirectory(key.inode));
}

bool IsCookieOf(InodeId directory, uint64_t cookie) {
  constexpr uint64_t kLastReserved = 2;  // RFC 8881 18.23.3
  const uint64_t floor = IsPart(directory) ? CookieOfPart(ShardOf(directory)) : kLastReserved;
  return cookie > floor && cookie - floor < kMaxStreamedCookie;
}

// Only the one encoding of the known fields passes, so nothing else gets into the store.
template <typename Record>
bool ParseCanonical(const std::string& value, Record* record) {
  if (!record->ParseFromString(value)) return false;
  record->DiscardUnknownFields();
  return record->SerializeAsString() == value;
}

// The same for the portable fields. It avoids DiscardUnknownFields, which is slow for many fields.
bool ParsePortableInode(InodeId id, const std::string& value, pb::InodeRecord* record) {
  const auto is_known = [](const google::protobuf::Message& part) {
    return part.GetReflection()->GetUnknownFields(part).empty();
  };
  return record->ParseFromString(value) && is_known(record->atime()) && is_known(record->mtime()) &&
         is_known(record->ctime()) && is_known(record->btime()) && is_known(record->device()) &&
         std::ranges::all_of(record->cuts(), is_known) &&
         PortableInode(id, *record).SerializeAsString() == value;
}

RowFault FaultOfStreamedDirectory(FileSystemId shard, InodeId id, const pb::InodeRecord& record) {
  if (record.nlink() < 2 || record.entries() > record.size()) return "impossible counts";
  if (!IsCookieOf(id, record.next_cookie())) return "an invalid cookie";
  if (record.spread() && !(IsSharded(shard) && MayHaveParts(id))) return "it cannot be striped";
  const bool is_placed =
      id == kRootInode || IsPart(id)
          ? record.parent() == WholeDirectory(id) && record.name_in_parent().empty()
          : IsFileNumber(shard, record.parent()) && IsStreamedFileName(record.name_in_parent());
  return is_placed ? nullptr : "an invalid parent or name";
}

RowFault FaultOfStreamedFile(InodeId id, const pb::InodeRecord& record) {
  if (id == kRootInode || IsPart(id)) return "it must be a directory";
  if (record.entries() != 0 || record.next_cookie() != 0 || record.parent() != 0 ||
      record.spread() || !record.name_in_parent().empty() || record.unlabelled_from() != 0)
    return "a file with the fields of a directory";
  if (record.nlink() > kMaxLinks) return "too many links";
  if (record.type() != pb::REGULAR && record.size() != record.symlink_target().size())
    return "a wrong size";
  if (record.cuts_size() > kMaxCuts) return "too many cuts";
  const pb::Cut* before = nullptr;
  for (const pb::Cut& cut : record.cuts()) {
    const bool rises = before == nullptr ||
                       (before->offset() < cut.offset() && before->generation() < cut.generation());
    if (!rises || cut.offset() > kMaxFileBytes || cut.generation() >= kMaxStreamedGeneration)
      return "an invalid cut";
    before = &cut;
  }
  return nullptr;
}

RowFault FaultOfStreamedInode(FileSystemId shard, InodeId id, const std::string& value) {
  constexpr uint32_t kAllModeBits = 07777;
  constexpr uint32_t kSecondNs = 1'000'000'000;
  pb::InodeRecord record;
  if (!ParsePortableInode(id, value, &record)) return "a malformed inode";
  const pb::FileType type = record.type();
  if (type == pb::FILE_TYPE_NONE || !pb::FileType_IsValid(type)) return "an unknown file type";
  if (record.mode() > kAllModeBits) return "an invalid mode";
  if (!HasValidAcls(record)) return "an invalid ACL";
  for (const auto* time : {&record.atime(), &record.mtime(), &record.ctime(), &record.btime()})
    if (time->nanoseconds() >= kSecondNs) return "an invalid time";
  if (record.size() > kMaxFileBytes || record.data_bytes() > kMaxFileBytes)
    return "it is too large";
  if (type != pb::REGULAR && (record.data_bytes() != 0 || !record.cuts().empty()))
    return "data outside a regular file";
  if (record.symlink_target().size() > (type == pb::SYMLINK ? kMaxSymlinkBytes : 0))
    return "an invalid link target";
  const bool takes_xattrs = type == pb::REGULAR || type == pb::DIRECTORY;
  if (record.xattr_count() > (takes_xattrs ? kMaxXattrsPerFile : 0) ||
      record.xattr_bytes() > kMaxXattrBytesPerFile)
    return "too many extended attributes";
  return type == pb::DIRECTORY ? FaultOfStreamedDirectory(shard, id, record)
                               : FaultOfStreamedFile(id, record);
}

RowFault FaultOfStreamedEntry(FileSystemId shard, const ChangeKey& key, const std::string& value) {
  pb::DirentRecord entry;
  if (!ParseCanonical(value, &entry)) return "a malformed directory entry";
  if (!IsFileNumber(shard, entry.inode()) || entry.inode() == kRootInode ||
      entry.inode() == WholeDirectory(key.inode))
    return "an entry of an impossible inode";
  if (!IsCookieOf(key.inode, entry.cookie())) return "an invalid cookie";
  const bool fits = key.tag == ChangeTag::kDirentByName
                        ? entry.name().empty()
                        : entry.cookie() == key.number && IsStreamedFileName(entry.name());
  return fits ? nullptr : "an entry that does not fit its key";
}

RowFault FaultOfStreamedExtent(uint64_t end, const std::string& value, uint64_t data_bytes) {
  pb::ExtentRecord extent;
  if (!ParseCanonical(value, &extent) ||
      (extent.kind_case() != pb::ExtentRecord::KIND_NOT_SET && !extent.lost()) ||
      extent.generation() >= kMaxStreamedGeneration)
    return "a malformed extent";
  if (extent.length() == 0 || extent.length() > kMaxIoBytes || extent.length() > end)
    return "an extent of an impossible length";
  if (extent.lost()) return data_bytes == 0 ? nullptr : "a lost extent with data";
  return extent.length() == data_bytes ? nullptr : "an extent of another length than its data";
}

RowFault FaultOfChange(FileSystemId shard, const pb::ChangeRow& row, uint64_t data_bytes) {
  const std::optional<ChangeKey> key = ParseChangeKey(row.key());
  if (!key.has_value()) return "an unknown or malformed key";
  if (!BelongsToShard(shard, *key)) return "an inode number that is invalid in this shard";
  if (row.value().size() > kMaxXattrValueBytes) return "a value that is too long";
  if (data_bytes != 0 && (row.deleted() || key->tag != ChangeTag::kExtent))
    return "data outside an extent";
  if (row.deleted()) {
    if (key->tag == ChangeTag::kInode && key->inode == kRootInode) return "it deletes the root";
    return row.value().empty() ? nullptr : "a deletion with a value";
  }
  switch (key->tag) {
    case ChangeTag::kInode:
      return FaultOfStreamedInode(shard, key->inode, row.value());
    case ChangeTag::kDirentByName:
    case ChangeTag::kDirentByCookie:
      return FaultOfStreamedEntry(shard, *key, row.value());
    case ChangeTag::kExtent:
      return FaultOfStreamedExtent(key->number, row.value(), data_bytes);
    default:  // any bytes make an extended attribute, and ApplyQuotaRow checks quotas
      return nullptr;
  }
}

}  // namespace

std::optional<ChangeKey> ParseChangeKey(absl::string_view key) {
  if (key.size() < kChangeKeyHeadBytes) return std::nullopt;
  KeyReader reader(key);
  ChangeKey parsed{static_cast<ChangeTag>(reader.U8()), reader.U64(), reader.Rest()};
  const bool has_number = parsed.suffix.size() == sizeof(parsed.number);
  if (has_number) parsed.number = reader.U64();
  const auto if_valid = [&](bool valid) { return valid ? std::optional(parsed) : std::nullopt; };
  switch (parsed.tag) {
    case ChangeTag::kInode:
      return if_valid(parsed.suffix.empty());
    case ChangeTag::kDirentByName:
      return if_valid(IsStreamedFileName(parsed.suffix));
    case ChangeTag::kDirentByCookie:
      return if_valid(has_number);
    case ChangeTag::kExtent:
      return if_valid(has_number && parsed.number <= kMaxFileBytes);
    case ChangeTag::kXattr:
      return if_valid(IsStreamedName(parsed.suffix, kMaxXattrNameBytes));
    case ChangeTag::kQuota:
      return if_valid(key.size() == sizeof(ChangeTag) + kQuotaKeyBytes);
  }
  return std::nullopt;
}

std::string MakeChangeKey(ChangeTag tag, InodeId inode, absl::string_view suffix) {
  return absl::StrCat(std::string(1, static_cast<char>(tag)), EncodeU64(inode), suffix);
}

pb::QuotaId QuotaOfChangeKey(absl::string_view key) {
  return ReadQuotaId(KeyReader(key.substr(sizeof(ChangeTag))));
}

pb::InodeRecord PortableInode(InodeId id, const pb::InodeRecord& record) {
  pb::InodeRecord portable;
  portable.set_type(record.type());
  // The root keeps its generation, so that mounts survive whatever arrives.
  if (WholeDirectory(id) != kRootInode) portable.set_generation(record.generation());
  portable.set_mode(record.mode());
  acl::CopyAcls(record, &portable);
  if (record.has_acl()) {
    const acl::Acl access = acl::FromStored(record.acl(), record.mode());
    portable.mutable_acl()->set_mode(acl::ModeOf(access));
    portable.set_mode((record.mode() & ~acl::kPermissionBits) |
                      acl::NarrowedMode(access, record.uid(), record.gid()));
  }
  portable.set_nlink(record.nlink());
  portable.set_uid(record.uid());
  portable.set_gid(record.gid());
  portable.set_size(record.size());
  if (record.has_atime()) *portable.mutable_atime() = record.atime();
  if (record.has_mtime()) *portable.mutable_mtime() = record.mtime();
  if (record.has_ctime()) *portable.mutable_ctime() = record.ctime();
  if (record.has_btime()) *portable.mutable_btime() = record.btime();
  portable.set_parent(record.parent());
  portable.set_name_in_parent(record.name_in_parent());
  portable.set_next_cookie(record.next_cookie());
  portable.set_entries(record.entries());
  portable.set_symlink_target(record.symlink_target());
  portable.set_exclusive_verifier(record.exclusive_verifier());
  portable.set_data_bytes(record.data_bytes());
  *portable.mutable_cuts() = record.cuts();
  if (record.has_device()) *portable.mutable_device() = record.device();
  portable.set_named_in(record.named_in());
  portable.set_depth(record.depth());
  portable.set_spread(record.spread());
  portable.set_xattr_count(record.xattr_count());
  portable.set_xattr_bytes(record.xattr_bytes());
  portable.set_tree(record.tree());
  portable.set_unlabelled_from(record.unlabelled_from());
  return portable;
}

void RestoreMask(pb::InodeRecord* portable) {
  if (portable->acl().has_mode()) acl::SetAccessAcl(portable->acl(), portable);
}

bool HasValidAcls(const pb::InodeRecord& record) {
  if (record.has_acl() && (record.type() == pb::SYMLINK || !record.acl().has_group() ||
                           !acl::IsWellFormed(record.acl())))
    return false;
  return !record.has_default_acl() ||
         (record.type() == pb::DIRECTORY && record.default_acl().has_mode() &&
          acl::IsWellFormed(record.default_acl()));
}

bool BringsAcls(const pb::ChangeRow& row) {
  pb::InodeRecord record;
  return row.key().starts_with(static_cast<char>(ChangeTag::kInode)) &&
         record.ParseFromString(row.value()) && (record.has_acl() || record.has_default_acl());
}

absl::Status InvalidChange(absl::string_view key, absl::string_view fault) {
  return absl::InvalidArgumentError(
      absl::StrCat("row ", absl::BytesToHexString(key.substr(0, kMaxChangeKeyBytes)),
                   " of the change stream is invalid: ", fault));
}

absl::Status CheckChangeRow(FileSystemId shard, const pb::ChangeRow& row, uint64_t data_bytes) {
  const RowFault fault = FaultOfChange(shard, row, data_bytes);
  return fault == nullptr ? absl::OkStatus() : InvalidChange(row.key(), fault);
}

bool IsChangeCursor(absl::string_view cursor) { return cursor.size() <= kMaxChangeKeyBytes; }

absl::Status CheckChangeBatch(FileSystemId shard, const pb::ChangeBatch& batch) {
  if (batch.format() != kChangeFormat) {
    return absl::InvalidArgumentError(absl::StrCat("the change stream has format ", batch.format(),
                                                   ", and this release reads ", kChangeFormat));
  }
  if (batch.rows_size() > kMaxChangeRows || batch.ByteSizeLong() > kMaxChangeBatchBytes)
    return absl::InvalidArgumentError("a batch of the change stream is too large");
  absl::string_view previous = batch.after();
  for (const pb::ChangeRow& row : batch.rows()) {
    OPENEFS_RETURN_IF_ERROR(CheckChangeRow(shard, row, row.data().size()));
    if (row.key() <= previous) return InvalidChange(row.key(), "it is out of order");
    previous = row.key();
  }
  const bool advances = batch.last() || (batch.next() >= previous && batch.next() > batch.after());
  if (advances && IsChangeCursor(batch.after()) && IsChangeCursor(batch.next()))
    return absl::OkStatus();
  return absl::InvalidArgumentError("a batch of the change stream has an invalid cursor");
}

}  // namespace openefs::metadata
