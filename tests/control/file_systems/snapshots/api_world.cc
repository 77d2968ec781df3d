#include "tests/control/file_systems/snapshots/api_world.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/blob_ids.h"
#include "common/shards.h"
#include "metadata/client/routing.h"

namespace openefs::control::api_world {

pb::OperationResult ApiWorld::At(const std::string& id, const std::string& path,
                                 const pb::Operation& operation) {
  const FileSystemId fs = Record(id).fs_id();
  pb::SegmentRequest request;
  metadata::RouteToFileSystem(fs, &request);
  request.add_operations()->mutable_put_root()->set_fs_id(fs);
  for (const absl::string_view name : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    *request.add_operations() = metadata::testing::Lookup(std::string(name));
  }
  *request.add_operations() = operation;

  const auto send = [this](std::unique_ptr<pb::SegmentRequest> segment,
                           metadata::SegmentCallback done) {
    const pb::SegmentResponse response = client.groups.namespaces.Apply(*segment);
    if (metadata::HasMoved(*segment, response)) return done(absl::UnavailableError("paused"));
    done(std::make_unique<pb::SegmentResponse>(response));
  };
  const auto after = [this](int64_t ms, absl::AnyInvocable<void()> then) {
    Pass(ms);
    then();
  };
  pb::OperationResult result;
  result.set_error(pb::FS_DELAY);
  const auto take = [&result](const metadata::ShardClient::Response& response) {
    if (response.ok()) result = *(*response)->results().rbegin();
  };
  if (IsSharded(fs)) {
    const metadata::ShardClient::Transport transport{
        send, after, [](FileSystemId) { return std::vector<uint32_t>(); }, &clock};
    std::make_shared<metadata::ShardClient>(transport)->Execute(request, take);
  } else {
    send(std::make_unique<pb::SegmentRequest>(request), take);
  }
  return result;
}

pb::FsError ApiWorld::Write(const std::string& id, const std::string& directory,
                            const std::string& name, const std::string& bytes) {
  const auto create = [&](const std::string& parent, const std::string& child, pb::FileType type) {
    pb::Operation operation;
    operation.mutable_create()->set_name(child);
    operation.mutable_create()->set_type(type);
    operation.mutable_create()->set_allow_regular(true);
    const pb::FsError error = At(id, parent, operation).error();
    return error == pb::FS_EXIST ? pb::FS_OK : error;
  };
  if (const auto error = create("", directory, pb::DIRECTORY); error != pb::FS_OK) return error;
  if (const auto error = create(directory, name, pb::REGULAR); error != pb::FS_OK) return error;
  pb::Operation write;
  write.mutable_write_commit()->mutable_stateid()->set_other(std::string(12, '\0'));
  write.mutable_write_commit()->set_length(static_cast<uint32_t>(bytes.size()));
  write.mutable_write_commit()->set_inline_data(bytes);
  return At(id, directory + "/" + name, write).error();
}

std::optional<FileTree> ApiWorld::Tree(const std::string& id, const std::string& top) {
  pb::Operation list;
  list.mutable_read_dir()->set_max_entries(1'000);
  list.mutable_read_dir()->set_max_bytes(1 << 20);
  pb::Operation read;
  read.mutable_read_plan()->mutable_stateid()->set_other(std::string(12, '\0'));
  read.mutable_read_plan()->set_count(1 << 20);
  FileTree tree = {{"", ""}};
  for (auto& [path, contents] : tree) {  // children sort after their parent
    pb::OperationResult result = At(id, top + path, list);
    if (result.error() == pb::FS_NOTDIR) result = At(id, top + path, read);
    if (result.error() == pb::FS_DELAY) return std::nullopt;
    REQUIRE(result.error() == pb::FS_OK);
    for (const auto& entry : result.read_dir().entries())
      tree.emplace(absl::StrCat(path, "/", entry.name()), "");
    for (const auto& piece : result.read_plan().pieces()) {
      contents += piece.inline_data();
      if (!piece.has_blob()) continue;
      const auto& blob = piece.blob();
      blobs.Read({FromProto(blob.id()), blob.blob_length(), blob.blob_offset(), piece.length()},
                 [text = &contents](const absl::StatusOr<BufferList>& bytes) {
                   for (const Buffer& part : bytes.value()) *text += part.view();
                 });
    }
  }
  return tree;
}

}  // namespace openefs::control::api_world
