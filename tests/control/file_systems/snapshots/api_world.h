// The API and the jobs over real state machines, in a control process that can die at any call.
#pragma once

#include <boost/json/array.hpp>
#include <map>
#include <optional>
#include <string>

#include "control/api/backup/actions.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/action.h"
#include "control/file_systems/provisioning/jobs.h"
#include "control/file_systems/snapshots/jobs.h"
#include "metadata/client/shards/shard_client.h"
#include "metadata/fsck/check.h"
#include "proto/efs_keys.h"
#include "tests/control/support/groups.h"
#include "tests/server/support/memory_blobs.h"

namespace openefs::control::api_world {

namespace json = boost::json;

class MortalClient final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> response;
    {
      MutexLock lock(mu_);
      if (calls_left_ > 0)
        groups.Execute(std::move(request), [&](auto answer) { response = std::move(answer); });
      if (--calls_left_ <= 0) response = absl::UnavailableError("the process has died");
    }
    done(std::move(response));
  }

  // The last of the calls takes effect, but gets no answer. False: `work` needed fewer.
  bool DieAfter(int calls, absl::FunctionRef<void()> work) {
    calls_left_ = calls;
    work();
    return std::exchange(calls_left_, INT64_MAX) <= 0;
  }

  Groups groups;

 private:
  static inline Mutex mu_;  // of all clusters, because assertions are not thread-safe
  int64_t calls_left_ = INT64_MAX;
};

// The contents of files by path; empty for a directory.
using FileTree = std::map<std::string, std::string>;

inline std::string Text(const json::value& item, const char* member) {
  return item.at(member).as_string().c_str();
}

struct ApiWorld {
  ApiResult Run(const std::string& name, const json::object& members) {
    for (const auto* actions : {&EfsActions(), &OpenefsActions(), &backup::AllActions()}) {
      for (const ApiAction& action : *actions) {
        if (action.name == name) return action.run({services, caller, {}, {}, members});
      }
    }
    return ApiError{400, "UnknownOperation", name, {}};
  }
  json::value Ok(const std::string& action, const json::object& members) {
    const ApiResult result = Run(action, members);
    if (const auto* error = std::get_if<ApiError>(&result)) FAIL(action << ": " << error->message);
    return std::get<ApiReply>(result).body.value_or(nullptr);
  }
  std::string Code(const std::string& action, const json::object& members) {
    const ApiResult result = Run(action, members);
    return std::holds_alternative<ApiError>(result) ? std::get<ApiError>(result).code : "OK";
  }

  void Pass(int64_t ms) {
    client.groups.system.AdvanceMs(ms);
    client.groups.namespaces.AdvanceMs(ms);
    clock.AdvanceMs(ms);
  }

  void RunRounds(Job& job) {
    constexpr int kRounds = 5;  // to take, mark, drop and remove a snapshot
    for (int round = 0; round < kRounds; ++round) {
      Pass(1);
      JobContext context{client, blobs, connect, clock, signal, client.groups.State(), items};
      job.RunRound(context).IgnoreError();
    }
  }
  // In a new process.
  void Tend() { RunRounds(*MakeTendSnapshotsJob()); }
  void Settle() { RunRounds(*MakeSettleFileSystemsJob()); }

  std::string MakeFileSystem(const std::string& token, int shards = 1) {
    json::object members = {{"CreationToken", token}};
    if (shards > 1) {
      members["PerformanceMode"] = "maxIO";
      members["Tags"].emplace_array().push_back(
          {{"Key", "openefs:shards"}, {"Value", std::to_string(shards)}});
    }
    std::string id = Text(Ok("CreateFileSystem", members), "FileSystemId");
    Settle();
    return id;
  }
  pb::EfsFileSystem Record(const std::string& id) {
    return ReadTyped<pb::EfsFileSystem>(records, efs_keys::FileSystem(caller.account, id)).value();
  }
  json::array Snapshots(const std::string& id) {
    return Ok("DescribeSnapshots", {{"FileSystemId", id}}).at("Snapshots").as_array();
  }
  void CheckStore() {
    REQUIRE(metadata::CheckStore(*client.groups.namespaces.Snapshot()).problems ==
            std::vector<std::string>());
  }

  // Runs `operation` on the file at `path`, as a front-end does. FS_DELAY: clients wait.
  pb::OperationResult At(const std::string& id, const std::string& path,
                         const pb::Operation& operation);
  // Creates the file and its directory if they are missing.
  pb::FsError Write(const std::string& id, const std::string& directory, const std::string& name,
                    const std::string& bytes);
  // Without a value while clients wait.
  std::optional<FileTree> Tree(const std::string& id, const std::string& top = "");

  MortalClient client;
  metadata::RecordStore records{&client};
  openefs::testing::MemoryBlobs blobs;
  const Network network{"us-east-1", "vpc-0123456789abcdef0", {}};
  ApiLimits limits;
  ManualClock clock;
  ApiServices services{records, network, limits, clock, *SystemRandom::Get(), client};
  Caller caller{"123456789012", "ann", ""};
  ConnectDataNode connect;
  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
  metrics::Counter items;
};

}  // namespace openefs::control::api_world
