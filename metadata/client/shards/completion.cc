#include "metadata/client/shards/completion.h"

#include <map>

#include "common/shards.h"
#include "common/snapshots.h"
#include "metadata/client/shards/journey.h"
#include "metadata/client/shards/quota_lending.h"
#include "metadata/contract/client_id.h"
#include "metadata/contract/shard_choice.h"

namespace openefs::metadata {
namespace {

// A page ends after so many entries whose attributes are asked for one by one.
constexpr size_t kMostAsked = 256;
// So often a page is read again because its first entry was removed meanwhile.
constexpr uint32_t kMostRereads = 16;

pb::SegmentRequest OnBehalfOf(const pb::SegmentRequest& request, pb::SegmentRequest question) {
  *question.mutable_credentials() = request.credentials();
  if (request.has_slot()) *question.mutable_slot() = request.slot();
  return question;
}

void CutPage(int entries, pb::ReadDirResult* page) {
  page->mutable_entries()->DeleteSubrange(entries, page->entries_size() - entries);
  page->set_end(false);
  page->clear_next_part();
}

// Only a LOOKUP visits all the shards that decide whether `.snapshot` shows a snapshot.
Task<absl::Status> DropHiddenSnapshots(ShardClient& client, const pb::SegmentRequest& request,
                                       pb::ReadDirResult* page) {
  if (page->entries().empty() || page->directory().inode() == kRootInode)
    co_return absl::OkStatus();
  if (static_cast<size_t>(page->entries_size()) > kMostAsked) CutPage(kMostAsked, page);
  const uint64_t last_cookie = page->entries().rbegin()->cookie();
  std::vector<pb::SegmentRequest> questions;
  for (const pb::ReadDirResult::Entry& entry : page->entries()) {
    pb::Operation lookup;
    lookup.mutable_lookup()->set_name(entry.name());
    questions.push_back(OnBehalfOf(request, SegmentAt(page->directory(), lookup)));
  }
  const auto results = co_await client.ExecuteAll(std::move(questions));
  if (!results.ok()) co_return results.status();
  for (int i = page->entries_size() - 1; i >= 0; --i) {
    const pb::FsError error = (*results)[i].error();
    if (error == pb::FS_OK) continue;
    if (error != pb::FS_NOENT && error != pb::FS_ACCESS)
      co_return absl::UnavailableError("a shard did not look up a snapshot");
    page->mutable_entries()->DeleteSubrange(i, 1);
  }
  if (page->entries().empty() && !page->end()) page->set_resume_cookie(last_cookie);
  co_return absl::OkStatus();
}

// The page ends before an entry whose file is gone: another file may have its name by now.
Task<absl::Status> AddAttributes(ShardClient& client, const pb::SegmentRequest& request,
                                 const pb::ReadDir& read, pb::ReadDirResult* page) {
  pb::Operation get;
  get.mutable_get_attr()->set_want_usage(read.want_usage());
  get.mutable_get_attr()->set_want_acls(read.want_acls());
  std::vector<int> lacking;
  std::vector<pb::SegmentRequest> questions;
  for (int i = 0; i < page->entries_size(); ++i) {
    if (!page->entries(i).lacks_attributes()) continue;
    lacking.push_back(i);
    questions.push_back(OnBehalfOf(request, SegmentAt(page->entries(i).file(), get)));
    if (lacking.size() == kMostAsked) CutPage(i + 1, page);
  }
  auto results = co_await client.ExecuteAll(std::move(questions));
  if (!results.ok()) co_return results.status();
  for (size_t i = 0; i < lacking.size(); ++i) {
    if ((*results)[i].error() != pb::FS_OK) {
      CutPage(lacking[i], page);
      break;
    }
    page->mutable_entries(lacking[i])
        ->mutable_attributes()
        ->Swap((*results)[i].mutable_attributes());
  }
  co_return absl::OkStatus();
}

// A page without entries has to be the last one, so empty parts are passed here.
Task<absl::Status> CompletePage(ShardClient& client, const pb::SegmentRequest& request,
                                pb::Operation operation, pb::OperationResult* result) {
  for (uint32_t reads = 0; reads <= ShardCount(request.fs_id()) + kMostRereads; ++reads) {
    pb::ReadDirResult* page = result->mutable_read_dir();
    if (page->directory().snapshot() == kSnapshotDirectory) {
      const absl::Status filtered = co_await DropHiddenSnapshots(client, request, page);
      if (!filtered.ok()) co_return filtered;
    }
    const absl::Status added = co_await AddAttributes(client, request, operation.read_dir(), page);
    if (!added.ok() || page->end() || !page->entries().empty()) co_return added;
    if (page->resume_cookie() != 0) co_return absl::OkStatus();
    if (page->next_part() != 0) operation.mutable_read_dir()->set_cookie(page->next_part());
    const pb::SegmentRequest again = OnBehalfOf(request, SegmentAt(page->directory(), operation));
    const ShardClient::Response response = co_await RunJourney(client, again);
    if (!response.ok()) co_return response.status();
    *result = (*response)->results(0);
    if (result->error() != pb::FS_OK) co_return absl::OkStatus();
  }
  co_return absl::UnavailableError("directory entries are removed faster than they can be listed");
}

// The shard of the first stateid has answered for its own.
Task<absl::Status> CompleteTests(ShardClient& client, const pb::SegmentRequest& request,
                                 const pb::TestStateid& asked, pb::TestStateidResult* answer) {
  const FileSystemId fs = request.fs_id();
  std::map<uint16_t, std::vector<int>> others;
  for (int i = 1; i < asked.stateids_size(); ++i) {
    const std::optional<uint16_t> shard = ShardOfStateid(fs, asked.stateids(i));
    if (shard.has_value() && shard != ShardOfStateid(fs, asked.stateids(0)))
      others[*shard].push_back(i);
  }
  for (const auto& [shard, places] : others) {
    pb::Operation test;
    for (const int place : places)
      *test.mutable_test_stateid()->add_stateids() = asked.stateids(place);
    const pb::SegmentRequest question = OnBehalfOf(request, SegmentFor(fs, std::move(test)));
    const ShardClient::Response response = co_await RunJourney(client, question);
    if (!response.ok()) co_return response.status();
    const pb::TestStateidResult& tested = (*response)->results(0).test_stateid();
    if (tested.errors_size() != std::ssize(places))
      co_return absl::UnavailableError("a shard does not test stateids");
    for (int i = 0; i < tested.errors_size(); ++i) answer->set_errors(places[i], tested.errors(i));
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> Complete(ShardClient& client, const pb::SegmentRequest& request,
                            pb::SegmentResponse* response) {
  absl::Status status;
  for (int i = 0; status.ok() && i < response->results_size(); ++i) {
    pb::OperationResult* result = response->mutable_results(i);
    if (result->attributes().lacks_parts()) {
      status = co_await client.spread().AddParts(ClientOfSession(request.slot().session_id()),
                                                 result->mutable_attributes());
    } else if (result->has_read_dir()) {
      status = co_await CompletePage(client, request, request.operations(i), result);
    } else if (result->has_test_stateid()) {
      status = co_await CompleteTests(client, request, request.operations(i).test_stateid(),
                                      result->mutable_test_stateid());
    }
    if (status.ok() && !result->attributes().quotas().empty())
      status = co_await SumQuotaUsage(client, result->mutable_attributes());
  }
  co_return status;
}

}  // namespace openefs::metadata
