#include "control/cluster/repair/check_blobs.h"

#include <utility>

#include "absl/types/span.h"
#include "control/core/scheduler/ask_all_groups.h"

namespace openefs::control {

namespace {

// The metadata takes no more in one request.
constexpr size_t kMaxBlobs = 4'096;

absl::Status CheckSome(JobContext& context, GroupId group, absl::Span<const BlobId> ids,
                       pb::CheckBlobsResult* answers) {
  pb::Operation check;
  for (const BlobId& id : ids) *check.mutable_check_blobs()->add_blobs() = ToProto(id);
  const auto checked =
      Execute(context.metadata, group, std::move(check), {.signal = context.signal});
  if (!checked.ok()) return checked.status();
  const int asked = static_cast<int>(ids.size());
  if (checked->check_blobs().known_size() != asked ||
      checked->check_blobs().blob_lengths_size() != asked) {
    return absl::InternalError("CheckBlobs answered for another number of blobs");
  }
  answers->MergeFrom(checked->check_blobs());
  return absl::OkStatus();
}

// Those of some blobs for which a group has the answer.
using Question = absl::StatusOr<std::vector<BlobId>> (*)(JobContext&, GroupId, std::vector<BlobId>);

absl::StatusOr<std::vector<BlobId>> Unknown(JobContext& context, GroupId group,
                                            std::vector<BlobId> ids) {
  const auto checked = CheckBlobs(context, group, ids);
  if (!checked.ok()) return checked.status();
  std::vector<BlobId> unknown;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (!checked->known(static_cast<int>(i))) unknown.push_back(ids[i]);
  }
  return unknown;
}

absl::StatusOr<std::vector<BlobId>> Condemned(JobContext& context, GroupId group,
                                              std::vector<BlobId> ids) {
  std::vector<BlobId> garbage;
  for (size_t i = 0; i < ids.size(); i += kMaxBlobs) {
    const absl::Span<const BlobId> some = absl::MakeSpan(ids).subspan(i, kMaxBlobs);
    pb::Operation condemn;
    for (const BlobId& id : some) *condemn.mutable_condemn_blobs()->add_blobs() = ToProto(id);
    const auto condemned =
        Execute(context.metadata, group, std::move(condemn), {.signal = context.signal});
    if (!condemned.ok()) return condemned.status();
    const pb::CondemnBlobsResult& answers = condemned->condemn_blobs();
    if (answers.garbage_size() != static_cast<int>(some.size())) {
      return absl::InternalError("CondemnBlobs answered for another number of blobs");
    }
    for (size_t k = 0; k < some.size(); ++k) {
      if (answers.garbage(static_cast<int>(k))) garbage.push_back(some[k]);
    }
  }
  return garbage;
}

// Nearly every blob is known, and that shall cost no group an entry.
absl::Status KeepGarbage(JobContext& context, const std::vector<GroupId>& groups,
                         std::vector<BlobId>* ids) {
  for (const Question question : {Unknown, Condemned}) {
    for (const GroupId group : groups) {
      if (ids->empty()) return absl::OkStatus();
      auto left = question(context, group, std::move(*ids));
      if (!left.ok()) return left.status();
      *ids = *std::move(left);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<pb::CheckBlobsResult> CheckBlobs(JobContext& context, GroupId group,
                                                const std::vector<BlobId>& ids) {
  pb::CheckBlobsResult answers;
  for (size_t i = 0; i < ids.size(); i += kMaxBlobs) {
    const absl::Status checked =
        CheckSome(context, group, absl::MakeSpan(ids).subspan(i, kMaxBlobs), &answers);
    if (!checked.ok()) return checked;
  }
  return answers;
}

absl::StatusOr<std::set<BlobId>> GarbageAmong(JobContext& context, std::vector<BlobId> ids) {
  if (ids.empty()) return std::set<BlobId>();
  // The groups of this moment, not of when the round began: a file system may be new.
  const auto state = GetClusterState(context.metadata, context.signal);
  if (!state.ok()) return state.status();
  const absl::Status asked = AskAllGroups(context, *state, [&](const std::vector<GroupId>& groups) {
    return KeepGarbage(context, groups, &ids);
  });
  if (!asked.ok()) return asked;
  return std::set<BlobId>(ids.begin(), ids.end());
}

}  // namespace openefs::control
