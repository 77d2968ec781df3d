#include "server/nfs4/file_handle.h"

#include <climits>
#include <cstring>

namespace openefs::nfs4 {
namespace {

constexpr size_t kFileSystemAt = 4;
constexpr size_t kInodeAt = 12;
constexpr size_t kGenerationAt = 20;
constexpr size_t kSnapshotAt = 24;
constexpr size_t kEnteredAt = 32;
constexpr size_t kMacBytes = 8;
static_assert(kSnapshotAt + kMacBytes == FileHandleCodec::kBytes);
static_assert(kEnteredAt + sizeof(uint64_t) + kMacBytes == FileHandleCodec::kMaxBytes);
static_assert(FileHandleCodec::kMaxBytes <= NFS4_FHSIZE);

template <typename T>
void StoreField(char* at, T value) {
  std::memcpy(at, &value, sizeof(value));
}

template <typename T>
T LoadField(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof(value));
  return value;
}

uint8_t HandleVersion(bool in_snapshot) {
  return in_snapshot ? FileHandleCodec::kSnapshotVersion : FileHandleCodec::kVersion;
}

}  // namespace

// Handles of whole file systems are as they were before there were others.
uint64_t FileHandleCodec::MacOf(std::string_view identity, HandleRealm realm) const {
  if (realm == kWholeFileSystem) return SipHash24(key_, identity);
  std::array<char, kMaxBytes - kMacBytes + sizeof(realm)> bound;
  std::memcpy(bound.data(), identity.data(), identity.size());
  StoreField<uint64_t>(bound.data() + identity.size(), realm);
  return SipHash24(key_, {bound.data(), identity.size() + sizeof(realm)});
}

FileHandleCodec::Bytes FileHandleCodec::Encode(const pb::FileRef& file, HandleRealm realm) const {
  const bool in_snapshot = file.snapshot() != 0;
  Bytes bytes(in_snapshot ? kMaxBytes : kBytes);
  // Little-endian: the version byte leads.
  StoreField<uint32_t>(bytes.data(), HandleVersion(in_snapshot) | file.incarnation() << CHAR_BIT);
  StoreField<uint64_t>(bytes.data() + kFileSystemAt, file.fs_id());
  StoreField<uint64_t>(bytes.data() + kInodeAt, file.inode());
  StoreField<uint32_t>(bytes.data() + kGenerationAt, file.generation());
  if (in_snapshot) {
    StoreField<uint64_t>(bytes.data() + kSnapshotAt, file.snapshot());
    StoreField<uint64_t>(bytes.data() + kEnteredAt, file.entered_at());
  }
  const size_t mac_at = bytes.size() - kMacBytes;
  StoreField<uint64_t>(bytes.data() + mac_at, MacOf({bytes.data(), mac_at}, realm));
  return bytes;
}

nfsstat4 FileHandleCodec::Decode(std::string_view handle, HandleRealm realm,
                                 pb::FileRef* file) const {
  const bool in_snapshot = handle.size() == kMaxBytes;
  if (handle.size() != kBytes && !in_snapshot) return NFS4ERR_BADHANDLE;
  if (LoadField<uint8_t>(handle.data()) != HandleVersion(in_snapshot)) return NFS4ERR_BADHANDLE;
  const std::string_view identity = handle.substr(0, handle.size() - kMacBytes);
  const auto mac = LoadField<uint64_t>(handle.data() + identity.size());
  if (mac != MacOf(identity, realm)) {
    return mac == MacOf(identity, kWholeFileSystem) ? NFS4ERR_STALE : NFS4ERR_BADHANDLE;
  }
  file->set_fs_id(LoadField<uint64_t>(handle.data() + kFileSystemAt));
  file->set_inode(LoadField<uint64_t>(handle.data() + kInodeAt));
  file->set_generation(LoadField<uint32_t>(handle.data() + kGenerationAt));
  file->set_snapshot(in_snapshot ? LoadField<uint64_t>(handle.data() + kSnapshotAt) : 0);
  file->set_entered_at(in_snapshot ? LoadField<uint64_t>(handle.data() + kEnteredAt) : 0);
  return NFS4_OK;
}

}  // namespace openefs::nfs4
