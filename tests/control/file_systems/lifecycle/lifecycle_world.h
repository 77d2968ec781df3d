// A file system with the jobs lifecycle and merge_extents, data nodes in memory, and a clock that
// tests move.
#pragma once

#include <catch2/catch.hpp>
#include <functional>
#include <string>
#include <vector>

#include "common/blob_ids.h"
#include "common/limits.h"
#include "control/file_systems/lifecycle/jobs.h"
#include "metadata/fsck/check.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control::life_cycle {

namespace nfs = metadata::testing;
using enum StorageClass;
using nfs::kFs;
inline constexpr int64_t kHourMs = 3'600'000;

class Blobs final : public datastore::BlobClient {
 public:
  void SetClusterMap(std::shared_ptr<const pb::ClusterMap>) override {}
  void Write(BufferList bytes, datastore::BlobTarget target,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    if (on_write) on_write();
    done(Store(std::string(bytes.at(0).view()), target.pool.storage_class));
  }
  void Read(datastore::BlobRange range,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    done(BufferList{Buffer::Copy(stored.at(range.id.low).substr(range.offset, range.length))});
  }
  void Delete(std::vector<BlobId>, absl::AnyInvocable<void(absl::Status)>) override { FAIL(); }
  void Repair(BlobId, uint32_t, uint32_t,
              absl::AnyInvocable<void(absl::StatusOr<uint32_t>)>) override {
    FAIL();
  }

  bool ReachesBucket(bool) override { return reaches_bucket; }

  datastore::WrittenBlob Store(const std::string& bytes, StorageClass in) {
    stored.push_back(bytes);
    return {BlobId::Make(MakePlacementGroupId(in, false, 1), now_ms, stored.size() - 1, data_key),
            static_cast<uint32_t>(bytes.size())};
  }

  uint64_t now_ms = 1'700'000'000'000;
  uint8_t data_key = 0;  // of new blobs
  bool reaches_bucket = false;
  std::vector<std::string> stored;
  std::function<void()> on_write;
};

struct World {
  World() {
    for (uint32_t id = 1; id <= 6; ++id) {
      pb::Operation operation;
      operation.mutable_register_data_node()->set_cluster_id(std::string(16, 'c'));
      pb::DataNode* node = operation.mutable_register_data_node()->mutable_node();
      node->set_node_id(id);
      node->set_az(std::to_string(id % 3));
      node->set_store_id(std::string(16, static_cast<char>(id)));
      REQUIRE(on.groups.system.Run({operation}).error() == pb::FS_OK);
    }
  }

  void SetPolicy(uint32_t ia_days, uint32_t archive_days, bool back, int most_rounds = INT32_MAX) {
    policy.set_version(policy.version() + 1);
    policy.set_ia_after_days(ia_days);
    policy.set_archive_after_days(archive_days);
    policy.set_back_after_access(back);
    pb::EfsFileSystem fs;
    fs.set_fs_id(kFs);
    *fs.mutable_lifecycle() = policy;
    REQUIRE(on.records
                .Change(metadata::RecordChange().Put(efs_keys::FileSystem("0", "fs"),
                                                     fs.SerializeAsString()))
                .ok());
    Settle(most_rounds);
  }

  void Pass(int64_t hours, int most_rounds = INT32_MAX) {
    names.AdvanceMs(hours * kHourMs);
    blobs.now_ms += static_cast<uint64_t>(hours * kHourMs);
    Settle(most_rounds);
  }

  std::shared_ptr<pb::ClusterState> Cluster() {
    auto cluster = std::make_shared<pb::ClusterState>(*on.groups.State());
    pb::FileSystem& fs = *cluster->add_file_systems();
    fs.set_fs_id(kFs);
    fs.set_name("fs");
    fs.add_groups(kFirstNamespaceGroup);
    change_map(*cluster->mutable_map());
    return cluster;
  }

  // With new jobs, as after a crash.
  void Settle(int most_rounds = INT32_MAX) {
    const auto lifecycle = MakeLifecycleJob();
    const auto merge = MakeMergeExtentsJob([](FileSystemId) { return metadata::DataHome(); });
    for (bool more = true; more && most_rounds-- > 0;) {
      const auto cluster = Cluster();
      JobContext context{on.groups, blobs, on.connect, on.clock, on.signal, cluster, on.items};
      const RoundEnd end = lifecycle->RunRound(context).value();
      if (end == RoundEnd::kDone) on.clock.AdvanceMs(lifecycle->interval_ms());
      more = end != RoundEnd::kIdle;
      change_node_for_moves(*cluster->mutable_map()->mutable_data_nodes(0));
      while (merge->RunRound(context).value() == RoundEnd::kMore) {
      }
    }
  }

  pb::FileRef Make(const std::string& bytes) {
    const auto made = client.Run(
        {nfs::Open(std::to_string(made_files++), 3, "o", pb::Open::GUARDED), nfs::GetFile()});
    const pb::FileRef file = made.results(2).file();
    client.Run({nfs::PutFile(file), nfs::Close(made.results(1).open().stateid())});
    for (size_t at = 0; at < bytes.size(); at += kMaxIoBytes)
      Write(file, at, bytes.substr(at, kMaxIoBytes));
    return file;
  }

  void Write(const pb::FileRef& file, uint64_t offset, const std::string& bytes) {
    pb::Operation operation;
    pb::WriteCommit* write = operation.mutable_write_commit();
    write->mutable_stateid()->set_other(std::string(12, '\0'));
    write->set_offset(offset);
    write->set_length(static_cast<uint32_t>(bytes.size()));
    write->set_inline_data(bytes);
    if (bytes.size() > kInlineBytes) {
      *write->mutable_blob()->mutable_id() = ToProto(blobs.Store(bytes, kStandard).id);
      write->mutable_blob()->set_length(write->length());
    }
    REQUIRE(names.Run({nfs::PutFile(file), operation}).error() == pb::FS_OK);
  }

  // `noted`: as a front-end does it.
  std::string Read(const pb::FileRef& file, bool noted = true) {
    std::string bytes;
    for (pb::ReadPlanResult plan; !plan.end_of_file();) {
      pb::Operation read, note;
      read.mutable_read_plan()->mutable_stateid()->set_other(std::string(12, '\0'));
      read.mutable_read_plan()->set_offset(bytes.size());
      read.mutable_read_plan()->set_count(kMaxIoBytes);
      const pb::OperationResult result = names.Run({nfs::PutFile(file), read});
      REQUIRE(result.error() == pb::FS_OK);
      plan = result.read_plan();
      for (const auto& piece : plan.pieces()) {
        bytes += piece.hole() ? std::string(piece.length(), '\0') : piece.inline_data();
        if (piece.has_blob())
          bytes.append(blobs.stored.at(piece.blob().id().low()), piece.blob().blob_offset(),
                       piece.length());
      }
      if (!noted || plan.note_access() == 0) continue;
      note.mutable_note_access()->set_fs_id(kFs);
      note.mutable_note_access()->add_inodes(plan.note_access());
      REQUIRE(names.Run({note}).error() == pb::FS_OK);
      ++notes;
    }
    return bytes;
  }

  pb::UsageRecord Usage() {
    pb::Operation read;
    read.mutable_read_meter()->set_fs_id(kFs);
    return names.Run({read}).meter().usage();
  }

  void CheckStore() {
    REQUIRE(metadata::CheckStore(*names.Snapshot()).problems == std::vector<std::string>());
  }

  JobOnGroups on{nullptr};
  nfs::TestGroup& names = on.groups.namespaces;
  nfs::TestClient client{&names, "client"};
  Blobs blobs;
  pb::LifecyclePolicy policy;
  std::function<void(pb::ClusterMap&)> change_map = [](auto&) {};
  std::function<void(pb::DataNode&)> change_node_for_moves = [](auto&) {};
  int made_files = 0;
  int notes = 0;
};

}  // namespace openefs::control::life_cycle
