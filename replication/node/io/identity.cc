#include "replication/node/io/identity.h"

#include <utility>

#include <filesystem>
#include "absl/strings/str_cat.h"
#include "common/crc32c.h"
#include "common/files.h"

namespace openefs::replication {
namespace {

constexpr char kFileName[] = "IDENTITY";
constexpr size_t kChecksumBytes = sizeof(uint32_t);
// What is written must be readable at the next start: kMaxMembers as large as any may be, with what
// else there is.
constexpr size_t kMaxIdentityBytes = size_t{8} << 20;
static_assert(kMaxIdentityBytes > kMaxMembers * (kMaxMemberBytes + 16));

}  // namespace

absl::StatusOr<std::unique_ptr<Identity>> Identity::Open(const std::string& directory,
                                                         NodeId node_id, RandomSource* random,
                                                         FileSystem* files) {
  std::unique_ptr<Identity> identity(
      new Identity(absl::StrCat(directory, "/", kFileName), node_id, files));
  absl::Status status = identity->Read();
  if (absl::IsNotFound(status)) {
    identity->incarnation_ = random->Bytes(kIncarnationBytes);
    status = identity->Write();
  }
  if (!status.ok()) return status;
  return identity;
}

// An error is left to Open, which explains it.
bool Identity::Exists(const std::string& directory) {
  std::error_code error;
  return std::filesystem::exists(absl::StrCat(directory, "/", kFileName), error) || error;
}

absl::Status Identity::Read() {
  absl::StatusOr<std::string> bytes = ReadDurableFile(path_, kMaxIdentityBytes, files_);
  if (!bytes.ok()) return bytes.status();
  const absl::Status damaged = absl::DataLossError(absl::StrCat(path_, " is damaged"));
  if (bytes->size() < kChecksumBytes) return damaged;
  uint32_t written;
  __builtin_memcpy(&written, bytes->data() + bytes->size() - kChecksumBytes, kChecksumBytes);
  bytes->resize(bytes->size() - kChecksumBytes);
  pb::NodeIdentity identity;
  if (Crc32c(*bytes) != written || !identity.ParseFromString(*bytes)) return damaged;
  incarnation_ = identity.incarnation();
  formed_ = identity.formed();
  first_voters_.assign(identity.first_voters().begin(), identity.first_voters().end());
  for (pb::ReplicaMember& member : *identity.mutable_members()) {
    members_[member.node_id()] = std::move(member);
  }
  for (pb::GroupRebuild& rebuild : *identity.mutable_rebuilds()) {
    rebuilds_[rebuild.group()] = std::move(rebuild);
  }
  return absl::OkStatus();
}

absl::Status Identity::Write() const {
  pb::NodeIdentity identity;
  identity.set_incarnation(incarnation_);
  identity.set_formed(formed_);
  for (const NodeId voter : first_voters_) identity.add_first_voters(voter);
  for (const auto& [node, member] : members_) *identity.add_members() = member;
  for (const auto& [group, rebuild] : rebuilds_) *identity.add_rebuilds() = rebuild;
  std::string bytes = identity.SerializeAsString();
  const uint32_t checksum = Crc32c(bytes);
  bytes.append(reinterpret_cast<const char*>(&checksum), kChecksumBytes);
  if (bytes.size() > kMaxIdentityBytes)
    return absl::ResourceExhaustedError("the membership record is too large");
  return WriteFileDurably(path_, bytes, files_);
}

const pb::ReplicaMember* Identity::Find(NodeId node) const {
  const auto found = members_.find(node);
  return found == members_.end() ? nullptr : &found->second;
}

absl::Status Identity::Record(const std::vector<pb::ReplicaMember>& members) {
  auto before = members_;
  for (const pb::ReplicaMember& member : members) {
    if (member.node_id() != node_id_ && member.node_id() != 0) members_[member.node_id()] = member;
  }
  absl::Status status = members_.size() > kMaxMembers
                            ? absl::ResourceExhaustedError("too many members on record")
                            : Write();
  if (!status.ok()) members_ = std::move(before);
  return status;
}

const pb::GroupRebuild* Identity::FindRebuild(GroupId group) const {
  const auto found = rebuilds_.find(group);
  return found == rebuilds_.end() ? nullptr : &found->second;
}

absl::Status Identity::RecordRebuild(const pb::GroupRebuild& rebuild) {
  auto before = rebuilds_;
  rebuilds_[rebuild.group()] = rebuild;
  absl::Status status = Write();
  if (!status.ok()) rebuilds_ = std::move(before);
  return status;
}

absl::Status Identity::Form(const std::vector<NodeId>& first_voters,
                            const std::vector<pb::ReplicaMember>& members) {
  formed_ = true;
  first_voters_ = first_voters;
  absl::Status status = Record(members);
  if (status.ok()) return status;
  formed_ = false;
  first_voters_.clear();
  return status;
}

}  // namespace openefs::replication
