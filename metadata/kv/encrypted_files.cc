#include "metadata/kv/encrypted_files.h"

#include <rocksdb/env.h>
#include <rocksdb/env_encryption.h>
#include <rocksdb/file_system.h>

#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/crypto/file_key.h"
#include "common/files.h"

namespace openefs::metadata {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr std::string_view kMark =
    "\x8d"
    "EFSROW\x01";
constexpr size_t kHeadBytes = 4096;  // a page, so that what follows begins on one
constexpr size_t kKeyEnd = kMark.size() + kSealedFileKeyBytes;
static_assert(kKeyEnd <= kHeadBytes);

class CipherStream final : public rocksdb::BlockAccessCipherStream {
 public:
  explicit CipherStream(FileCipher cipher) : cipher_(std::move(cipher)) {}

  size_t BlockSize() override { return 16; }
  rocksdb::Status Encrypt(uint64_t offset, char* data, size_t size) override {
    cipher_->Apply(offset, {data, size}, data);
    return rocksdb::Status::OK();
  }
  rocksdb::Status Decrypt(uint64_t offset, char* data, size_t size) override {
    return Encrypt(offset, data, size);
  }

 protected:
  void AllocateScratch(std::string&) override {}
  rocksdb::Status EncryptBlock(uint64_t block, char* data, char*) override {
    return Encrypt(block * BlockSize(), data, BlockSize());
  }
  rocksdb::Status DecryptBlock(uint64_t block, char* data, char*) override {
    return EncryptBlock(block, data, nullptr);
  }

 private:
  const FileCipher cipher_;
};

// Bytes are changed between RocksDB and the disk, in buffers that are anybody's to write to.
FileOptions Buffered(FileOptions options) {
  options.use_mmap_reads = options.use_mmap_writes = false;
  options.use_direct_reads = options.use_direct_writes = false;
  return options;
}

// A file that was closed is never written to again: its key stream would be used twice. RocksDB can
// do without where it would like to.
class EncryptedFiles final : public rocksdb::FileSystemWrapper {
 public:
  explicit EncryptedFiles(NodeKeyPtr node_key)
      : FileSystemWrapper(rocksdb::FileSystem::Default()), node_key_(std::move(node_key)) {}

  const char* Name() const override { return "EncryptedFiles"; }

  IOStatus NewSequentialFile(const std::string& name, const FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* result,
                             IODebugContext* debug) override;
  IOStatus NewRandomAccessFile(const std::string& name, const FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                               IODebugContext* debug) override;
  IOStatus NewWritableFile(const std::string& name, const FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* result,
                           IODebugContext* debug) override;
  IOStatus GetFileSize(const std::string& name, const IOOptions& options, uint64_t* size,
                       IODebugContext* debug) override;

  // As RocksDB does them for file systems that say nothing of them: by the calls above.
  IOStatus ReuseWritableFile(const std::string& name, const std::string& old_name,
                             const FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* result,
                             IODebugContext* debug) override {
    return FileSystem::ReuseWritableFile(name, old_name, options, result, debug);
  }
  IOStatus NewLogger(const std::string& name, const IOOptions& options,
                     std::shared_ptr<rocksdb::Logger>* result, IODebugContext* debug) override {
    return FileSystem::NewLogger(name, options, result, debug);
  }

  IOStatus ReopenWritableFile(const std::string&, const FileOptions&,
                              std::unique_ptr<rocksdb::FSWritableFile>*, IODebugContext*) override {
    return IOStatus::NotSupported("appending to a file that may be encrypted");
  }
  IOStatus NewRandomRWFile(const std::string&, const FileOptions&,
                           std::unique_ptr<rocksdb::FSRandomRWFile>*, IODebugContext*) override {
    return IOStatus::NotSupported("changing a file that may be encrypted");
  }
  IOStatus NewMemoryMappedFileBuffer(const std::string&,
                                     std::unique_ptr<rocksdb::MemoryMappedFileBuffer>*) override {
    return IOStatus::NotSupported("mapping a file that may be encrypted");
  }
  IOStatus Truncate(const std::string&, size_t, const IOOptions&, IODebugContext*) override {
    return IOStatus::NotSupported("truncating a file that may be encrypted");
  }

 private:
  // Null: the file is plain.
  IOStatus ReadCipher(const std::string& name, FileCipher* cipher, IODebugContext* debug);

  const NodeKeyPtr node_key_;
};

IOStatus EncryptedFiles::ReadCipher(const std::string& name, FileCipher* cipher,
                                    IODebugContext* debug) {
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  const FileOptions options = Buffered({});
  IOStatus status = target()->NewSequentialFile(name, options, &file, debug);
  if (!status.ok()) return status;
  std::string buffer(kKeyEnd, '\0');
  rocksdb::Slice head;
  status = file->Read(buffer.size(), options.io_options, &head, buffer.data(), debug);
  if (!status.ok()) return status;
  absl::StatusOr<FileCipher> opened =
      OpenFileKey(SealedKeyIn({head.data(), head.size()}), node_key_.get());
  // The directory is this key's: see CheckDatabaseKey.
  if (!opened.ok()) return IOStatus::Corruption(name, std::string(opened.status().message()));
  *cipher = *std::move(opened);
  return status;
}

IOStatus EncryptedFiles::NewSequentialFile(const std::string& name, const FileOptions& options,
                                           std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                           IODebugContext* debug) {
  FileCipher cipher;
  IOStatus status = ReadCipher(name, &cipher, debug);
  if (!status.ok()) return status;
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  status = target()->NewSequentialFile(name, Buffered(options), &file, debug);
  if (status.ok() && cipher != nullptr) {
    status = file->Skip(kHeadBytes);
    file = std::make_unique<rocksdb::EncryptedSequentialFile>(
        std::move(file), std::make_unique<CipherStream>(std::move(cipher)), kHeadBytes);
  }
  if (status.ok()) *result = std::move(file);
  return status;
}

IOStatus EncryptedFiles::NewRandomAccessFile(const std::string& name, const FileOptions& options,
                                             std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                             IODebugContext* debug) {
  FileCipher cipher;
  IOStatus status = ReadCipher(name, &cipher, debug);
  if (!status.ok()) return status;
  status = target()->NewRandomAccessFile(name, Buffered(options), result, debug);
  if (!status.ok() || cipher == nullptr) return status;
  *result = std::make_unique<rocksdb::EncryptedRandomAccessFile>(
      std::move(*result), std::make_unique<CipherStream>(std::move(cipher)), kHeadBytes);
  return status;
}

IOStatus EncryptedFiles::NewWritableFile(const std::string& name, const FileOptions& options,
                                         std::unique_ptr<rocksdb::FSWritableFile>* result,
                                         IODebugContext* debug) {
  std::unique_ptr<rocksdb::FSWritableFile> file;
  IOStatus status = target()->NewWritableFile(name, Buffered(options), &file, debug);
  if (!status.ok()) return status;
  FileKey key = MakeFileKey(node_key_.get());
  std::string head(kMark);
  head += key.sealed;
  head.resize(kHeadBytes);
  status = file->Append(head, options.io_options, debug);
  if (!status.ok()) return status;
  *result = std::make_unique<rocksdb::EncryptedWritableFile>(
      std::move(file), std::make_unique<CipherStream>(std::move(key.cipher)), kHeadBytes);
  return status;
}

IOStatus EncryptedFiles::GetFileSize(const std::string& name, const IOOptions& options,
                                     uint64_t* size, IODebugContext* debug) {
  IOStatus status = target()->GetFileSize(name, options, size, debug);
  if (!status.ok() || *size < kHeadBytes) return status;
  FileCipher cipher;
  status = ReadCipher(name, &cipher, debug);
  if (cipher != nullptr) *size -= kHeadBytes;
  return status;
}

}  // namespace

std::unique_ptr<rocksdb::Env> MakeEncryptedEnv(NodeKeyPtr node_key) {
  return rocksdb::NewCompositeEnv(std::make_shared<EncryptedFiles>(std::move(node_key)));
}

// RocksDB writes CURRENT anew each time a database is opened.
absl::Status CheckDatabaseKey(const std::string& directory, const SealingKey* node_key) {
  const absl::StatusOr<std::string> current = ReadSmallFile(directory + "/CURRENT");
  if (absl::IsNotFound(current.status())) return absl::OkStatus();
  if (!current.ok()) return current.status();
  const absl::Status opened = OpenFileKey(SealedKeyIn(*current), node_key).status();
  if (opened.ok()) return opened;
  return absl::FailedPreconditionError(
      absl::StrCat("metadata store: ", directory, ": ", opened.message()));
}

std::string_view SealedKeyIn(std::string_view head) {
  return head.starts_with(kMark) ? head.substr(kMark.size(), kSealedFileKeyBytes) : "";
}

absl::StatusOr<std::string> ReadSealedKey(const std::string& path) {
  const auto file = PosixFileSystem()->OpenExisting(path);
  if (!file.ok()) return file.status();
  std::string head(kKeyEnd, '\0');
  const absl::StatusOr<size_t> got = (*file)->ReadAt(0, head.data(), head.size());
  if (!got.ok()) return got.status();
  return std::string(SealedKeyIn({head.data(), *got}));
}

absl::Status WriteSealedKey(const std::string& path, std::string sealed) {
  const auto file = PosixFileSystem()->OpenExisting(path);
  if (!file.ok()) return file.status();
  const absl::Status written = (*file)->WriteAt(kMark.size(), {{sealed.data(), sealed.size()}});
  return written.ok() ? (*file)->Sync() : written;
}

bool IsOutdatedFile(const std::string& path, const SealingKey& node_key) {
  std::error_code unknown;
  const absl::StatusOr<std::string> sealed = ReadSealedKey(path);
  if (!sealed.ok() || std::filesystem::file_size(path, unknown) < kKeyEnd || unknown) return false;
  return sealed->empty() || NeedsOlderKey(*sealed, node_key);
}

void RemoveOutdatedFiles(const std::string& directory, const SealingKey& node_key) {
  std::error_code tried_again_later;
  std::filesystem::directory_iterator files(directory, tried_again_later);
  std::vector<std::filesystem::path> outdated;
  for (; !tried_again_later && files != std::filesystem::directory_iterator();
       files.increment(tried_again_later)) {
    const std::filesystem::path& path = files->path();
    const bool empty_log =
        path.extension() == ".log" && files->file_size(tried_again_later) == kHeadBytes;
    const bool info_log = path.filename().string().starts_with("LOG");  // of earlier releases
    const bool unneeded = empty_log || info_log || path.filename() == "IDENTITY";
    if (unneeded && IsOutdatedFile(path.string(), node_key)) outdated.push_back(path);
  }
  for (const auto& path : outdated) std::filesystem::remove(path, tried_again_later);
}

}  // namespace openefs::metadata
