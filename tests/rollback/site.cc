#include "tests/rollback/site.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/limits.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/jobs.h"
#include "control/file_systems/replication/peer_messages.h"
#include "control/file_systems/replication/source.h"
#include "metadata/schema/keys.h"
#include "metadata/state/id_gap.h"

namespace openefs::control::rollback_test {
namespace {

void ReplaceRows(TestGroup& group, const Image::Rows& rows, bool as_recovery) {
  for (const auto& [key, value] : group.Contents()) group.Damage(key, std::nullopt);
  for (const auto& [key, value] : rows) group.Damage(key, value);
  if (!as_recovery) return;
  metadata::Transaction txn(group.Snapshot());
  metadata::SkipLostIds(txn, /*lost_seconds=*/60);
  for (const auto& [key, value] : txn.TakeWrites()) {
    if (key != metadata::keys::AppliedIndex()) group.Damage(key, value);
  }
}

pb::Operation ReadOperation(uint64_t offset, uint32_t count) {
  pb::Operation read;
  read.mutable_read_plan()->mutable_stateid()->set_other(std::string(12, '\0'));
  read.mutable_read_plan()->set_offset(offset);
  read.mutable_read_plan()->set_count(count);
  return read;
}

// Keeps the output of a failed comparison short.
std::string CountDots(const std::string& bytes) {
  const size_t text = bytes.find_last_not_of('.') + 1;
  return text == bytes.size() ? bytes
                              : absl::StrCat(bytes.substr(0, text), "+", bytes.size() - text);
}

}  // namespace

Image Site::TakeImage() {
  return {client.groups.system.Contents(), client.groups.namespaces.Contents()};
}

void Site::GoBack(const Image& image, Rollback how) {
  if (how != kRecoverFiles) ReplaceRows(client.groups.system, image.system, how != kDiskImages);
  if (how != kRecoverSystem) ReplaceRows(client.groups.namespaces, image.files, how != kDiskImages);
}

void Site::GoBackInShard(const Image& image, FileSystemId shard) {
  const auto is_of_shard = [&](const auto& row) {
    return row.first.starts_with(metadata::EncodeU64(shard));
  };
  Image::Rows rows = client.groups.namespaces.Contents();
  std::erase_if(rows, is_of_shard);
  for (const auto& row : image.files) {
    if (is_of_shard(row)) rows.push_back(row);
  }
  ReplaceRows(client.groups.namespaces, rows, /*as_recovery=*/true);
}

std::unique_ptr<Site> Site::Clone(const Image& image) const {
  auto clone = std::make_unique<Site>();
  clone->Pass(clock.WallMs() - clone->clock.WallMs());
  clone->GoBack(image, kDiskImages);
  clone->fs = fs;
  clone->data.stored = data.stored;
  return clone;
}

void Site::RunJob(const std::unique_ptr<Job>& job, int rounds, metadata::MetadataClient* via) {
  for (int round = 0; round < rounds; ++round) {
    Pass(1);
    const auto cluster = std::make_shared<pb::ClusterState>(*client.groups.State());
    change_map(*cluster->mutable_map());
    JobContext context{
        via != nullptr ? *via : client, data, connect, clock, signal, cluster, items};
    if (job->RunRound(context).value_or(RoundEnd::kIdle) == RoundEnd::kIdle) return;
  }
}

ReplicationServices Site::Services() {
  return {client, data, [](FileSystemId) { return metadata::DataHome(); }, clock};
}

pb::SnapshotsResult Site::StoredSnapshots() {
  return SnapshotCoordinator(&client, signal, Record(fs).fs_id()).List().value();
}

void Site::Put(const std::string& path, const std::string& bytes) {
  const std::pair<std::string, std::string> names = absl::StrSplit(path, '/');
  const bool is_large = bytes.size() > kInlineBytes;
  REQUIRE(Write(fs, names.first, names.second, is_large ? "-" : bytes) == pb::FS_OK);
  if (is_large) WriteBlob(path, 0, bytes);
  pb::Operation truncate;
  truncate.mutable_set_attr()->mutable_stateid()->set_other(std::string(12, '\0'));
  truncate.mutable_set_attr()->mutable_change()->set_size(bytes.size());
  REQUIRE(At(fs, path, truncate).error() == pb::FS_OK);
}

void Site::WriteBlob(const std::string& path, uint64_t offset, const std::string& bytes) {
  pb::Operation operation;
  pb::WriteCommit& write = *operation.mutable_write_commit();
  write.mutable_stateid()->set_other(std::string(12, '\0'));
  write.set_offset(offset);
  data.Write({Buffer::Copy(bytes)}, {data_key},
             [&](const absl::StatusOr<datastore::WrittenBlob>& blob) {
               *write.mutable_blob()->mutable_id() = ToProto(blob->id);
               write.mutable_blob()->set_length(blob->length);
               write.set_length(blob->length);
             });
  REQUIRE(At(fs, path, operation).error() == pb::FS_OK);
}

bool Site::Lose(const std::string& path, uint64_t offset, uint32_t count) {
  const size_t before = data.lost.size();
  const pb::OperationResult result = At(fs, path, ReadOperation(offset, count));
  for (const auto& piece : result.read_plan().pieces()) {
    if (piece.has_blob()) data.lost.insert(FromProto(piece.blob().id()));
  }
  return data.lost.size() > before;
}

// It reads lost blobs too, and so returns what a perfect copy would have.
std::string Site::Read(const std::string& id, const std::string& path, uint64_t offset,
                       uint32_t count) {
  const pb::OperationResult result = At(id, path, ReadOperation(offset, count));
  if (result.error() == pb::FS_IO) return kUnreadable;
  REQUIRE(result.error() == pb::FS_OK);
  std::string bytes;
  for (const auto& piece : result.read_plan().pieces()) {
    bytes += piece.hole() ? std::string(piece.length(), '\0') : piece.inline_data();
    if (!piece.has_blob()) continue;
    const auto& blob = piece.blob();
    data.stored->Read(
        {FromProto(blob.id()), blob.blob_length(), blob.blob_offset(), piece.length(), nullptr,
         kMoveRequester},
        [&](const absl::StatusOr<BufferList>& read) { bytes += read.value().at(0).view(); });
  }
  return bytes;
}

std::optional<FileTree> Site::FilesOf(const std::string& id, const std::string& top) {
  pb::Operation list;
  list.mutable_read_dir()->set_max_entries(1'000);
  list.mutable_read_dir()->set_max_bytes(1 << 20);
  const pb::OperationResult root = At(id, top, list);
  if (root.error() == pb::FS_DELAY) return std::nullopt;
  REQUIRE(root.error() == pb::FS_OK);
  FileTree files;
  for (const auto& directory : root.read_dir().entries()) {
    const pb::OperationResult listed = At(id, absl::StrCat(top, "/", directory.name()), list);
    if (listed.error() == pb::FS_DELAY) return std::nullopt;
    REQUIRE(listed.error() == pb::FS_OK);
    for (const auto& file : listed.read_dir().entries()) {
      const std::string path = absl::StrCat(directory.name(), "/", file.name());
      files[path] = CountDots(Read(id, absl::StrCat(top, "/", path)));
    }
  }
  return files;
}

std::vector<FileTree> Site::Kept(const std::string& prefix) {
  std::vector<FileTree> kept;
  const pb::SnapshotsResult stored = StoredSnapshots();
  for (const pb::SnapshotRecord& each : stored.snapshots()) {
    if (each.name().starts_with(prefix) && each.state() == pb::SnapshotRecord::PUBLISHED)
      kept.push_back(Files(".snapshot/" + each.name()));
  }
  return kept;
}

void Site::ReplicateTo(Site& destination) {
  const std::string id = SystemRandom::Get()->Bytes(kReplicationIdBytes);
  for (Site* side : {this, &destination}) {
    pb::EfsFileSystem owner = side->Record(side->fs);
    pb::EfsReplication replication;
    replication.set_id(id);
    replication.set_account(caller.account);
    replication.set_other_account(caller.account);
    replication.set_file_system(side->fs);
    replication.set_other_file_system(side == this ? destination.fs : fs);
    replication.set_peer("elsewhere");
    replication.set_created_ms(ClusterTimeMs(side->client).value());
    if (side == this) {
      owner.set_replication_source(true);
      replication.mutable_source();
    } else {
      owner.set_replication_destination(true);
      replication.mutable_destination()->set_existed(!destination.Files().empty());
    }
    const auto store = [&](Draft& draft) {
      draft.Put(efs_keys::FileSystem(caller.account, side->fs), owner);
      StoreReplication(draft, replication);
      return true;
    };
    REQUIRE(Decide(side->records, store) == absl::OkStatus());
  }
}

CallSource Site::AsSource() {
  return [this](const pb::PeerRequest& request) {
    return ServeDestination(Services(), caller.account, fs,
                            ParsePeerRequest(request.SerializeAsString()).value());
  };
}

void Site::Pull(const CallSource& source) {
  RunJob(MakeReplicateJobOver(Services().find_home, [&](auto&, auto&) { return source; }), 1);
}

pb::EfsReplication Site::Replication() {
  return ReadTyped<pb::EfsReplication>(records, efs_keys::Replication(caller.account, fs)).value();
}

json::object Site::Status() {
  return Ok("DescribeReplicationConfigurations", {{"FileSystemId", fs}})
      .at("Replications")
      .at(0)
      .at("Destinations")
      .at(0)
      .as_object();
}

}  // namespace openefs::control::rollback_test
