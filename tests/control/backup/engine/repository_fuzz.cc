// The decoders of a backup store. The input is also sealed with the right key, because a store may
// come from anyone, together with its key.
#include <map>
#include <memory>
#include <string>

#include "absl/strings/str_split.h"
#include "common/check.h"
#include "common/mutex.h"
#include "control/backup/engine/file_walker.h"
#include "control/backup/engine/verify.h"
#include "control/backup/repository/chunk_marker.h"
#include "control/backup/repository/config.h"
#include "control/web/http/xml_fields.h"
#include "tests/control/backup/engine/forged_point.h"

namespace openefs::control {
namespace {

class MemoryStore final : public ObjectStore {
 public:
  absl::Status Put(const std::string& name, std::string bytes) override {
    MutexLock lock(mu_);
    objects_[name] = std::move(bytes);
    return absl::OkStatus();
  }
  absl::Status Create(const std::string& name, const std::string& bytes) override {
    MutexLock lock(mu_);
    return objects_.emplace(name, bytes).first->second == bytes ? absl::OkStatus()
                                                                : absl::AlreadyExistsError(name);
  }
  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    OPENEFS_CHECK(length > 0 && length <= kMaxObjectBytes);
    MutexLock lock(mu_);
    const std::string& bytes = objects_[name];
    return bytes.substr(std::min(offset, bytes.size()), length);
  }
  absl::Status ListWithSizes(const std::string&, SizeVisitor) override {
    return absl::OkStatus();  // so that verification reads every pack
  }
  absl::Status Delete(const std::string&) override { return absl::UnimplementedError(""); }

 private:
  Mutex mu_;
  std::map<std::string, std::string> objects_;
};

class CheckingSink final : public FileSink {
 public:
  absl::Status EnterDirectory(const std::string& name) override {
    return BeginFile(name, {}).status();
  }
  absl::StatusOr<bool> BeginFile(const std::string& name, const BackedUpFile& file) override {
    OPENEFS_CHECK(name != ".." && name.find_first_of(std::string("/\0", 2)) == name.npos);
    size_ = file.record.size();
    return true;
  }
  absl::Status Write(uint64_t offset, std::string data) override {
    OPENEFS_CHECK(offset < size_ && data.size() <= size_ - offset);
    return absl::OkStatus();
  }

 private:
  uint64_t size_ = 0;
};

void WalkFiles(const Repository& repository, const pb::BackupManifest& manifest) {
  (void)ChunkMarker(repository, "fs").MarkTree(manifest.root());
  pb::BackupManifest named = manifest;
  named.set_id("walked");
  named.set_row_format(metadata::kChangeFormat);
  (void)repository.WriteManifest(named);
  (void)RunVerifyStep(repository, {.point = {"fs", named.id()}}, {});
  PointFiles files(repository, manifest);
  CheckingSink sink;
  pb::BackupProgress progress;
  FileWalker walker(&files, &sink, &progress);
  if (!walker.Start({}).ok()) return;
  while (!walker.done()) (void)walker.Advance();
}

void FuzzObjects(const Repository& repository, const std::string& input) {
  (void)XmlFields(input);
  (void)DecodeObjectFrame(input);
  (void)OpenAndDecompress(repository.key(), repository.key().Seal(input, ""), "", kMaxChunkBytes);
  const Pack pack(repository, "fs", std::string(kPackIdBytes, '\0'));
  for (const std::string& name : {pack.name(), std::string("config")})
    (void)repository.store().Put(name, EncodeObjectFrame(input) + input);
  (void)ReadRepositoryConfig(repository.store());
  pb::ChunkRef chunk;
  chunk.set_pack(pack.id());
  chunk.set_ordinal(1);
  (void)PackReader(repository, "fs").Read(chunk);
  const SealingKey key(repository.key().Derive("points/fs/id", SealingKey::kBytes));
  (void)repository.store().Put("points/fs/id", EncodeObjectFrame(CompressAndSeal(key, input, "")));
  (void)repository.ReadManifest({"fs", "id"});
}

// Each piece is a node, and all references lead into their pack. The last one is the root.
void FuzzNodes(const Repository& repository, const std::vector<std::string>& pieces) {
  const Pack pack(repository, "fs", std::string(kPackIdBytes, '\0'));
  std::vector<std::string> chunks;
  pb::TreeNode node;
  for (const std::string& piece : pieces) {
    (void)DecodeTreeNode(piece);
    if (!node.ParseFromString(piece) || node.entries().empty()) return;
    for (pb::TreeEntry& entry : *node.mutable_entries()) {
      if (entry.has_chunk()) entry.mutable_chunk()->set_pack(pack.id());
    }
    chunks.push_back(pack.SealChunk(chunks.size(), node.SerializeAsString()));
  }
  (void)repository.store().Put(pack.name(), EncodePack(chunks));
  pb::BackupManifest manifest;
  manifest.mutable_file_system()->set_id("fs");
  *manifest.mutable_root() = SummarizeNode(node);
  manifest.mutable_root()->mutable_chunk()->set_pack(pack.id());
  manifest.mutable_root()->mutable_chunk()->set_ordinal(chunks.size() - 1);
  WalkFiles(repository, manifest);
  TreeWriter writer(repository, "fs");
  (void)writer.Delete(manifest.root().key());
  (void)writer.Commit(manifest.root());
}

// Each piece overrides fields of one row of a valid point, or copies the row to a longer key.
void FuzzRows(const Repository& repository, const std::vector<std::string>& pieces) {
  repository_testing::ForgedPoint point;
  point.Add(kRootInode, "d", 2, pb::DIRECTORY).set_spread(true);
  for (const uint16_t shard : {0, 1}) point.AddInode(PartOf(2, shard), pb::DIRECTORY);
  point.Add(PartOf(2, 1), "f", 3, pb::REGULAR).set_xattr_count(1);
  point.Row(metadata::ChangeTag::kXattr, 3, "x");
  point.AddExtent(3, 0, "first");
  point.AddExtent(3, 9, "second");
  for (const auto& [inode, record] : point.inodes) point.Row(metadata::ChangeTag::kInode, inode);
  for (const std::string& piece : pieces) {
    if (piece.empty()) continue;
    const auto choice = static_cast<uint8_t>(piece[0]);
    auto& [key, row] = *std::next(point.rows.begin(), static_cast<int>(choice % point.rows.size()));
    if (choice < 128) {
      row.mutable_value()->append(piece, 1);
    } else {
      point.rows[key + piece.substr(1)] = row;
    }
  }
  const auto manifest = point.Store(repository, "fs");
  if (manifest.ok()) WalkFiles(repository, *manifest);
}

void Fuzz(uint8_t layer, const std::string& input) {
  const Repository repository(std::make_shared<MemoryStore>(), SealingKey(std::string(32, 'k')));
  const std::vector<std::string> pieces = absl::StrSplit(input, absl::MaxSplits('|', 16));
  if (layer % 3 == 0) FuzzObjects(repository, input);
  if (layer % 3 == 1) FuzzNodes(repository, pieces);
  if (layer % 3 == 2) FuzzRows(repository, pieces);
}

}  // namespace
}  // namespace openefs::control

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) openefs::control::Fuzz(data[0], std::string(data + 1, data + size));
  return 0;
}
