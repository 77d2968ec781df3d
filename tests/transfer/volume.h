// One file system of a World, as an NFS client and as the jobs use it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "control/file_systems/transfer/read_changes.h"
#include "control/file_systems/transfer/transfer.h"
#include "proto/restore.pb.h"
#include "tests/transfer/world.h"

namespace openefs::transfer_test {

namespace ops = metadata::testing;

// By path, all that ordinary operations tell about a file.
using Tree = std::map<std::string, std::string>;
using Stream = std::vector<std::pair<uint32_t, pb::ChangeBatch>>;  // with their shards

void RequireOk(const absl::Status& status);
void RequireSame(const Tree& actual, const Tree& expected);
pb::Operation ParseOperation(const std::string& text);

class Volume {
 public:
  Volume(World* in, uint32_t shards);

  // ---- as a client. Operations are in protobuf's text format.

  // The last result. FS_DELAY also if the request was held.
  pb::OperationResult Run(const std::vector<pb::Operation>& operations);
  pb::OperationResult At(const std::string& path, const std::string& operation);
  // With `from` as the saved file.
  pb::FsError Between(const std::string& from, const std::string& to, const std::string& operation);
  pb::FsError MakeFile(const std::string& path);
  pb::FsError Mkdir(const std::string& path);
  pb::FsError Remove(const std::string& path);
  pb::FsError Rename(const std::string& from, const std::string& to);
  pb::FsError Link(const std::string& from, const std::string& to);
  pb::FsError Write(const std::string& path, uint64_t offset, const std::string& bytes,
                    StorageClass in = StorageClass::kStandard);
  pb::FsError SetAcls(const std::string& path, const std::string& entries);
  // Gives the file more extents than one entry frees.
  void Fragment(const std::string& path);
  pb::Stateid Open(const std::string& path);
  pb::FileRef Handle(const std::string& path) { return At(path, "get_file {}").file(); }
  std::string Read(const pb::FileRef& file);
  Tree Dump();
  Tree Quotas();

  // ---- as a job

  void SetQuota(const pb::QuotaId& quota, int64_t files);
  control::NewSnapshot Fresh();
  pb::EfsSnapshot Snapshot() { return catalog.Take(Fresh()).value(); }
  void DropSnapshot(uint64_t number);
  control::Transfer NewTransfer();
  // A transfer that is ready for its stream.
  control::Transfer Receive(uint64_t base, bool replica);
  Stream Send(uint64_t from, uint64_t to, uint32_t max_rows = 2'048) const;
  void Abort(bool keep_pin = false);
  void RequestRestore(const pb::EfsSnapshot& target, const std::string& safety_name = "");
  pb::SnapshotRestore FinishRestore();
  // Returns the safety snapshot.
  pb::EfsSnapshot Restore(const pb::EfsSnapshot& target);
  void DeleteAndRequireNoRows();

  World& world;
  const FileSystemId fs;
  const std::string id;
  control::TransferContext context;
  control::SnapshotCatalog catalog;
  pb::Credentials credentials;  // of the client

 private:
  pb::OperationResult RunIn(uint32_t shard, const pb::Operation& operation);
  std::vector<pb::Operation> Walk(const std::string& path) const;
  std::string Describe(const pb::Attributes& attributes);
  void DumpInto(const std::string& path, const pb::FileRef& file, Tree* tree);

  std::string session_;
  uint32_t sequence_ = 0;
  int snapshots_ = 0;
};

absl::Status WriteStream(const control::Transfer& transfer, const Stream& stream);

}  // namespace openefs::transfer_test
