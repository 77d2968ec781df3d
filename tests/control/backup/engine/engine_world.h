// File systems in real state machines, and a repository, for tests of the backup engine.
#pragma once

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/crc32c.h"
#include "control/backup/engine/engine.h"
#include "control/backup/engine/file_operations.h"
#include "control/file_systems/provisioning/namespaces.h"
#include "control/file_systems/snapshots/catalog.h"
#include "proto/efs_keys.h"
#include "tests/common/acl/acl_of.h"
#include "tests/control/backup/repository/test_repository.h"
#include "tests/control/support/groups.h"
#include "tests/server/support/memory_blobs.h"

namespace openefs::control::repository_testing {

// The engine calls from several threads.
class SerializedGroups final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    MutexLock lock(mu_);
    if (--calls_until_lost_reply != 0) return groups.Execute(std::move(request), std::move(done));
    groups.Execute(std::move(request), [](auto) {});
    done(absl::UnknownError("the reply was lost"));
  }

  Groups groups;
  int calls_until_lost_reply = -1;

 private:
  Mutex mu_;
};

struct EngineWorld : TestRepository {
  FileSystemId MakeFileSystem(const std::string& id) {
    pb::EfsFileSystem record;
    record.set_id(id);
    record.set_account(efs_keys::kUsualAccount);
    record.set_state(pb::EFS_AVAILABLE);
    record.set_fs_id(Must(Namespaces(&client).Make(id)).fs_id());
    Must(records.Change(metadata::RecordChange().Put(efs_keys::FileSystem(record.account(), id),
                                                     record.SerializeAsString())));
    return record.fs_id();
  }

  uint64_t TakeSnapshot(const std::string& name) {
    SnapshotCatalog catalog(&client, job.signal, efs_keys::kUsualAccount, kSourceId);
    return Must(catalog.Take({.id = SnapshotIdFor(name), .name = name})).number();
  }

  FileOperations FilesOf(FileSystemId fs) {
    return FileOperations({client, blobs, job.signal, fs});
  }

  pb::OperationResult RunAt(const pb::FileRef& file, const pb::Operation& operation) {
    pb::OperationResult result =
        client.groups.namespaces.Run({metadata::testing::PutFile(file), operation});
    REQUIRE(result.error() == pb::FS_OK);
    return result;
  }

  // A line for each path, with everything that a restore must preserve.
  std::string DescribeTree(const pb::FileRef& file, const std::string& path = "") {
    const FileOperations files = FilesOf(file.fs_id());
    pb::Operation get;
    get.mutable_get_attr()->set_want_acls(true);
    const pb::Attributes found = RunAt(file, get).attributes();
    std::string text =
        absl::StrCat(path, " type ", found.type(), " mode ", found.mode(), " owner ", found.uid(),
                     ":", found.gid(), " links ", found.nlink(), " size ", found.size(), " ",
                     found.atime().ShortDebugString(), " ", found.mtime().ShortDebugString(),
                     " device ", found.device().major(), " ", acl::ShortText(acl::AclsOf(found)));
    pb::Operation read_link;
    read_link.mutable_read_link();
    if (found.type() == pb::SYMLINK) text += RunAt(file, read_link).link_target();
    if (found.type() == pb::REGULAR) text += DescribeData(file) + DescribeXattrs(file);
    if (found.type() != pb::DIRECTORY) return text + "\n";
    text += DescribeXattrs(file) + "\n";
    std::vector<std::string> names = Must(files.ListNames(file));
    std::sort(names.begin(), names.end());
    for (const std::string& name : names)
      text += DescribeTree(Must(files.Lookup(file, name)), absl::StrCat(path, "/", name));
    return text;
  }

  std::string DescribeData(const pb::FileRef& file) {
    pb::Operation read;
    read.mutable_read_plan()->set_count(1 << 20);
    if (client.groups.namespaces.Run({metadata::testing::PutFile(file), read}).error() == pb::FS_IO)
      return " unreadable";
    const pb::ReadPlanResult plan = RunAt(file, read).read_plan();
    REQUIRE(plan.end_of_file());
    std::string text;
    for (const auto& piece : plan.pieces()) {
      uint32_t checksum = Crc32c(piece.inline_data());
      if (piece.has_blob()) {
        blobs.Read(
            {FromProto(piece.blob().id()), piece.blob().blob_length(), piece.blob().blob_offset(),
             piece.length()},
            [&](const absl::StatusOr<BufferList>& bytes) { checksum = Crc32c(Must(bytes)); });
      }
      absl::StrAppend(&text, piece.hole() ? " hole " : " data ", piece.length(), ":", checksum);
    }
    return text;
  }

  std::string DescribeXattrs(const pb::FileRef& file) {
    pb::Operation operation;
    operation.mutable_list_xattrs();
    const pb::OperationResult listed = RunAt(file, operation);
    std::string text;
    for (const std::string& name : listed.xattr_names().names()) {
      operation.mutable_get_xattr()->set_name(name);
      absl::StrAppend(&text, " ", name, "=", Crc32c(RunAt(file, operation).xattr_value()));
    }
    return text;
  }

  SerializedGroups client;
  metadata::RecordStore records{&client};
  openefs::testing::MemoryBlobs blobs;
  const ConnectDataNode connect;
  ManualClock clock;
  metrics::Counter items;
  JobContext job{client, blobs, connect, clock, std::make_shared<StopSignal>(), nullptr, items};
};

}  // namespace openefs::control::repository_testing
