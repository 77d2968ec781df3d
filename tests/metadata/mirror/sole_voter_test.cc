// A metadata service that is the only voter, with real stores and a mirror.
#include <catch2/catch.hpp>
#include <filesystem>
#include <future>
#include <memory>

#include "common/files.h"
#include "metadata/mirror/copy_history.h"
#include "metadata/mirror/restore_store.h"
#include "metadata/service/metadata_service.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"

namespace openefs::metadata {
namespace {

class SoleVoter {
 public:
  absl::Status Start() {
    MetadataServiceOptions options;
    options.node_id = files.node_id;
    options.az = "a";
    options.directory = files.directory;
    options.cluster_id = files.cluster_id;
    options.voters = {files.node_id};
    options.mirror_directory = files.mirror_directory;
    transport_ = network_->MakeTransport(files.node_id);
    service_ = MakeMetadataService(std::move(options), transport_.get(), SystemClock::Get());
    return service_->Start();
  }
  void Stop() {
    service_ = nullptr;
    transport_ = nullptr;
  }

  void MountDisk() const { std::filesystem::create_directories(files.mirror_directory); }
  void AwaitMirror() const {
    Await([this] {
      return service_->Status().mirror.state() == pb::MetadataNodeStatus::Mirror::FOLLOWING;
    });
  }

  // Of a blob that is very old and unknown. The answer is logged.
  bool CallsOrphanGarbage() const {
    auto request = std::make_shared<pb::SegmentRequest>();
    request->set_group(kFirstNamespaceGroup);
    request->add_operations()->mutable_condemn_blobs()->add_blobs();
    absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> answer;
    Await([&] {
      auto result = std::make_shared<std::promise<decltype(answer)>>();
      service_->Execute(request,
                        [result](decltype(answer) got) { result->set_value(std::move(got)); });
      answer = result->get_future().get();
      return answer.ok();
    });
    return (*answer)->results(0).condemn_blobs().garbage(0);
  }

  uint64_t LastIndex() const { return service_->Status().groups.at(1).last_index; }
  CopyTail Tail() const { return ReadCopyTail(FindMirrorCopy(files).value(), nullptr).value(); }

  // For a node that has stopped. Each is a write of its own.
  void AddToMirror(uint64_t entries) const {
    const CopyTail tail = Tail();
    const auto log = OpenOwnLog(files, nullptr).value()->Load(kFirstNamespaceGroup, UINT64_MAX);
    replication::LogArchive archive(LogDirectoryIn(tail.copy), nullptr);
    for (uint64_t more = 1; more <= entries; ++more) {
      const replication::raft::Entry entry{.index = tail.ends.at(kFirstNamespaceGroup) + more,
                                           .term = log->hard_state.term,
                                           .kind = replication::raft::EntryKind::kNoOp};
      REQUIRE(archive.Append({{kFirstNamespaceGroup, {entry}}}).ok());
    }
  }

  const TempDir directory;
  const NodeFiles files{1, "0123456789abcdef", nullptr, directory / "node",
                        directory / "disk/mirror"};

 private:
  const std::unique_ptr<replication::LocalNetwork> network_ = replication::MakeLocalNetwork();
  std::unique_ptr<replication::Transport> transport_;
  std::unique_ptr<MetadataService> service_;
};

}  // namespace

TEST_CASE("no blob is garbage while a sole voter lacks its mirror") {
  SoleVoter node;
  REQUIRE(node.Start().ok());
  CHECK_FALSE(node.CallsOrphanGarbage());
  node.MountDisk();
  node.AwaitMirror();
  CHECK(node.CallsOrphanGarbage());
}

TEST_CASE("the mirror has each entry when it is acknowledged, from the first after a restart") {
  SoleVoter node;
  node.MountDisk();
  REQUIRE(node.Start().ok());
  node.AwaitMirror();
  node.Stop();
  REQUIRE(node.Start().ok());
  for (int entry = 0; entry < 10; ++entry) {
    const uint64_t before = node.LastIndex();
    REQUIRE(node.CallsOrphanGarbage());
    CHECK(node.Tail().ends.at(kFirstNamespaceGroup) > before);
  }
}

TEST_CASE("a sole voter starts one write behind its mirror, but not two") {
  SoleVoter node;
  node.MountDisk();
  REQUIRE(node.Start().ok());
  node.AwaitMirror();
  REQUIRE(node.CallsOrphanGarbage());
  node.Stop();
  const std::string copy = node.Tail().copy;

  node.AddToMirror(1);
  REQUIRE(node.Start().ok());
  node.AwaitMirror();
  CHECK(node.Tail().copy == copy);
  node.Stop();

  node.AddToMirror(2);
  CHECK(absl::IsDataLoss(node.Start()));
}

}  // namespace openefs::metadata
