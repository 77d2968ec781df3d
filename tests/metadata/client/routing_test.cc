#include "metadata/client/routing.h"
#include <catch2/catch.hpp>
#include <deque>

namespace openefs::metadata {
namespace {

// Holds questions to the system group, and answers for other groups at once.
struct Behind final : GrowingMetadataClient {
  void Execute(std::unique_ptr<pb::SegmentRequest> request, SegmentCallback done) override {
    if (request->group() == kSystemGroup) return questions.push_back(std::move(done));
    reached.push_back(request->group());
    done(std::make_unique<pb::SegmentResponse>());
  }
  void AddEndpoint(NodeId, std::unique_ptr<MetadataEndpoint>) override {}

  std::deque<SegmentCallback> questions;
  std::vector<GroupId> reached;
};

struct Routed {
  void Send(FileSystemId fs_id) {
    auto request = std::make_unique<pb::SegmentRequest>();
    RouteToFileSystem(fs_id, request.get());
    client->Execute(std::move(request), [this](const auto& answer) { last = answer.status(); });
  }

  // File system n is in group 10 + n, and was made in epoch n.
  void Answer(size_t question, uint32_t epoch) {
    auto response = std::make_unique<pb::SegmentResponse>();
    pb::ClusterState* state = response->add_results()->mutable_cluster_state();
    state->mutable_secrets();
    state->mutable_map()->set_epoch(epoch);
    for (uint32_t id = 1; id <= epoch; ++id) {
      state->add_file_systems()->set_fs_id(id);
      state->mutable_file_systems()->rbegin()->add_groups(10 + id);
    }
    behind->questions.at(question)(std::move(response));
  }

  Behind* const behind = new Behind;
  const std::unique_ptr<MetadataClient> client = WithRouting(std::unique_ptr<Behind>(behind));
  absl::Status last;
};

}  // namespace

TEST_CASE_METHOD(Routed, "a file system is not judged by a state that was asked for before") {
  for (const FileSystemId fs_id : {1, 2, 9}) Send(fs_id);
  Answer(0, 1);
  CHECK(behind->reached == std::vector<GroupId>{11});
  Answer(1, 2);
  Send(2);
  CHECK(behind->reached == std::vector<GroupId>{11, 12, kFirstNamespaceGroup, 12});
  CHECK(behind->questions.size() == 2);
  CHECK(client->GroupOf(2) == 12);
}

TEST_CASE_METHOD(Routed,
                 "without the system group an unknown file system is unavailable, not stale") {
  Send(1);
  behind->questions.at(0)(absl::UnavailableError("no leader"));
  CHECK(absl::IsUnavailable(last));
  CHECK(behind->reached.empty());
}

}  // namespace openefs::metadata
