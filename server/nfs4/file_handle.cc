#include "server/nfs4/file_handle.h"

#include <cstring>

namespace openefs::nfs4 {
namespace {

constexpr size_t kFileSystemAt = 4;
constexpr size_t kInodeAt = 12;
constexpr size_t kGenerationAt = 20;
constexpr size_t kMacAt = 24;
static_assert(kMacAt + sizeof(uint64_t) == FileHandleCodec::kBytes);
static_assert(FileHandleCodec::kBytes <= NFS4_FHSIZE);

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

constexpr uint32_t kHeader = FileHandleCodec::kVersion;  // little-endian: the version byte leads

}  // namespace

// Handles of whole file systems are as they were before there were others.
uint64_t FileHandleCodec::MacOf(std::string_view identity, HandleRealm realm) const {
  if (realm == kWholeFileSystem) return SipHash24(key_, identity);
  std::array<char, kMacAt + sizeof(realm)> bound;
  std::memcpy(bound.data(), identity.data(), kMacAt);
  StoreField<uint64_t>(bound.data() + kMacAt, realm);
  return SipHash24(key_, {bound.data(), bound.size()});
}

FileHandleCodec::Bytes FileHandleCodec::Encode(const pb::FileRef& file, HandleRealm realm) const {
  Bytes bytes;
  StoreField<uint32_t>(bytes.data(), kHeader);
  StoreField<uint64_t>(bytes.data() + kFileSystemAt, file.fs_id());
  StoreField<uint64_t>(bytes.data() + kInodeAt, file.inode());
  StoreField<uint32_t>(bytes.data() + kGenerationAt, file.generation());
  StoreField<uint64_t>(bytes.data() + kMacAt, MacOf({bytes.data(), kMacAt}, realm));
  return bytes;
}

nfsstat4 FileHandleCodec::Decode(std::string_view handle, HandleRealm realm,
                                 pb::FileRef* file) const {
  if (handle.size() != kBytes) return NFS4ERR_BADHANDLE;
  if (LoadField<uint32_t>(handle.data()) != kHeader) return NFS4ERR_BADHANDLE;
  const std::string_view identity = handle.substr(0, kMacAt);
  const auto mac = LoadField<uint64_t>(handle.data() + kMacAt);
  if (mac != MacOf(identity, realm)) {
    return mac == MacOf(identity, kWholeFileSystem) ? NFS4ERR_STALE : NFS4ERR_BADHANDLE;
  }
  file->set_fs_id(LoadField<uint64_t>(handle.data() + kFileSystemAt));
  file->set_inode(LoadField<uint64_t>(handle.data() + kInodeAt));
  file->set_generation(LoadField<uint32_t>(handle.data() + kGenerationAt));
  return NFS4_OK;
}

}  // namespace openefs::nfs4
