#include "control/lifecycle/rewrite_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include "common/log.h"
#include "control/placement/fragment_places.h"
#include "control/placement/headroom.h"
#include "datastore/codes/code_table.h"
#include "metadata/contract/rewrite_commit.h"

namespace openefs::control {
namespace {

using Piece = pb::ReadPlanResult::Piece;

// The part of a blob from the first byte that a run has of it to the last one.
struct BlobPart {
  uint32_t blob_length = 0;
  uint32_t begin = UINT32_MAX;
  uint32_t end = 0;
  std::string bytes;
};
using BlobParts = std::map<BlobId, BlobPart>;

BlobParts PartsOf(const pb::ReadPlanResult& plan) {
  BlobParts parts;
  for (const Piece& piece : plan.pieces()) {
    if (!piece.has_blob()) continue;
    BlobPart& part = parts[FromProto(piece.blob().id())];
    part.blob_length = piece.blob().blob_length();
    part.begin = std::min(part.begin, piece.blob().blob_offset());
    part.end = std::max(part.end, piece.blob().blob_offset() + piece.length());
  }
  return parts;
}

// Holes in it are zeros.
std::string Assemble(const pb::ReadPlanResult& plan, const BlobParts& parts) {
  std::string bytes;
  for (const Piece& piece : plan.pieces()) {
    if (piece.has_blob()) {
      const BlobPart& part = parts.at(FromProto(piece.blob().id()));
      bytes.append(part.bytes, piece.blob().blob_offset() - part.begin, piece.length());
    } else if (piece.hole()) {
      bytes.append(piece.length(), '\0');
    } else {
      bytes.append(piece.inline_data());
    }
  }
  return bytes;
}

Pool PoolOf(const Rewrite& rewrite) {
  return {static_cast<StorageClass>(rewrite.run.storage_class()), rewrite.home.zone};
}

// A read of a blob whose nodes are away would keep the job from other files until it gives up.
bool IsReadable(const pb::ClusterMap& map, const BlobParts& parts) {
  return std::ranges::all_of(parts, [&map](const auto& part) {
    const auto& groups = map.placement_groups();
    const auto group =
        std::ranges::find(groups, part.first.placement_group(), &pb::PlacementGroup::id);
    const datastore::CodeSpec* code =
        group == groups.end() ? nullptr : datastore::FindCode(group->code());
    const auto is_up = [&map](NodeId id) { return IsUp(map, id); };
    return code == nullptr || std::ranges::count_if(group->node_ids(), is_up) >= code->k;
  });
}

// Calls that run beside each other. What follows from each answer happens on the job's thread.
class Calls {
 public:
  explicit Calls(const std::shared_ptr<StopSignal>& signal)
      : signal_(signal), answers_(std::make_shared<Inbox<absl::AnyInvocable<void()>>>(signal)) {}

  // The callback for one call. `then` gets its answer inside Finish, and may begin further calls.
  template <typename Then>
  auto Expect(Then then) {
    ++open_;
    return [answers = std::weak_ptr(answers_), then](auto answer) {
      const auto inbox = answers.lock();
      if (inbox == nullptr) return;
      inbox->Put([then, answer = std::move(answer)]() mutable { then(std::move(answer)); });
    };
  }

  // Waits for all of them; each has a deadline of its own. False: the role stops.
  bool Finish() {
    constexpr int64_t kLookMs = 60'000;
    while (open_ > 0 && !signal_->Stopped()) {
      auto next = answers_->Take(kLookMs);
      if (!next.has_value()) continue;
      --open_;
      (*next)();
    }
    return open_ == 0;
  }

 private:
  const std::shared_ptr<StopSignal> signal_;
  const std::shared_ptr<Inbox<absl::AnyInvocable<void()>>> answers_;
  size_t open_ = 0;
};

class Rewriting {
 public:
  Rewriting(JobContext& context, GroupId group, bool old_data)
      : context_(context), group_(group), old_data_(old_data), calls_(context.signal) {}

  // A run that cannot be read now is left for a later pass.
  void Add(Rewrite rewrite) {
    BlobParts parts = PartsOf(rewrite.run.plan());
    if (!IsReadable(context_.cluster->map(), parts)) return;
    tasks_.push_back({std::move(rewrite), std::move(parts), std::nullopt});
  }

  absl::StatusOr<uint64_t> Run() {
    for (Task& task : tasks_) Read(task, task.parts.begin());
    if (!calls_.Finish()) return absl::CancelledError("stopping");
    for (size_t i = 0; i < tasks_.size(); ++i) {
      if (!FollowsInFile(i)) Commit(i, 0);
    }
    if (!calls_.Finish()) return absl::CancelledError("stopping");
    if (!failure_.ok()) {
      Log(LogLevel::kWarning, "control.rewrite.failed",
          {{"group", group_}, {"error", failure_.ToString()}});
    }
    return bytes_;
  }

 private:
  struct Task {
    Rewrite rewrite;
    BlobParts parts;
    std::optional<datastore::WrittenBlob> blob;
  };

  bool FollowsInFile(size_t i) const {
    return i > 0 && i < tasks_.size() &&
           tasks_[i].rewrite.run.key() == tasks_[i - 1].rewrite.run.key();
  }

  void Read(Task& task, BlobParts::iterator next) {
    if (next == task.parts.end()) return Write(task);
    const BlobPart& part = next->second;
    const uint32_t length = part.end - part.begin;
    const auto then = [this, &task, next, length](absl::StatusOr<BufferList> read) {
      if (read.ok() && TotalBytes(*read) != length)
        read = absl::InternalError("a blob gave fewer bytes than asked");
      if (!read.ok()) return failure_.Update(read.status());
      for (const Buffer& buffer : *read) next->second.bytes.append(buffer.view());
      Read(task, std::next(next));
    };
    context_.blobs.Read({next->first, part.blob_length, part.begin, length, task.rewrite.home.key,
                         task.rewrite.requester},
                        calls_.Expect(then));
  }

  void Write(Task& task) {
    std::string bytes = Assemble(task.rewrite.run.plan(), std::exchange(task.parts, {}));
    const auto then = [this, &task](absl::StatusOr<datastore::WrittenBlob> written) {
      if (!written.ok()) return failure_.Update(written.status());
      task.blob = *written;
    };
    context_.blobs.Write({Buffer::FromString(std::move(bytes))},
                         {task.rewrite.home.key, PoolOf(task.rewrite), task.rewrite.requester},
                         calls_.Expect(then));
  }

  // Runs of one file are all as of one generation of its data. Each commit that is taken makes a
  // new one, so a run may expect as many more as were seen to be `taken` before it. After a
  // client's write the file is further than that for good: the remaining blobs are judged by
  // their source, or refused and collected.
  void Commit(size_t i, uint64_t taken) {
    if (!tasks_[i].blob.has_value()) return CommitNext(i, taken);
    const auto then = [this, i,
                       taken](absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> answer) {
      if (!answer.ok()) return failure_.Update(answer.status());
      const auto& results = (*answer)->results();
      if (results.empty() || !results[0].write().has_kept_blob()) return CommitNext(i, taken);
      bytes_ += tasks_[i].blob->length;
      context_.items.Add();
      CommitNext(i, taken + 1);
    };
    context_.metadata.Execute(CommitOf(tasks_[i], taken), calls_.Expect(then));
  }

  void CommitNext(size_t i, uint64_t taken) {
    if (FollowsInFile(i + 1)) Commit(i + 1, taken);
  }

  std::unique_ptr<pb::SegmentRequest> CommitOf(Task& task, uint64_t taken) const {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(group_);
    pb::MergesResult::Merge& run = task.rewrite.run;
    run.set_data_generation(run.data_generation() + taken);
    pb::NewBlob blob;
    *blob.mutable_id() = ToProto(task.blob->id);
    blob.set_length(task.blob->length);
    blob.set_missing_mask(task.blob->missing_mask);
    blob.set_membership(task.blob->membership);
    *request->add_operations() = metadata::CommitOfRewrite(run, &blob, old_data_);
    return request;
  }

  JobContext& context_;
  const GroupId group_;
  const bool old_data_;
  Calls calls_;
  std::vector<Task> tasks_;
  absl::Status failure_;  // the first
  uint64_t bytes_ = 0;
};

}  // namespace

bool TakesRewrites(const pb::ClusterMap& map, const Pool& pool) {
  const auto takes = [&map](NodeId id) { return IsUp(map, id) && !FindDataNode(map, id)->full(); };
  bool has_groups = false;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const datastore::CodeSpec* code = datastore::FindCode(group.code());
    if (Pool::Of(group) != pool || code == nullptr) continue;
    has_groups = true;
    const bool is_cold = pool.storage_class != StorageClass::kStandard;
    const int places = std::max(group.node_ids_size(), 1);
    const int needed = is_cold ? places : std::min(places, code->DegradedQuorum());
    if (std::ranges::count_if(group.node_ids(), takes) >= needed) return true;
  }
  return pool == Pool() && !has_groups;  // the map is older than the cluster's first file
}

bool TakesMoves(const pb::ClusterMap& map, const Pool& pool) {
  return TakesRewrites(map, pool) && CheckHeadroom(map, pool).ok();
}

absl::Status TrackRows(JobContext& context, GroupId group, const pb::TrackExtents& track) {
  pb::Operation operation;
  *operation.mutable_track_extents() = track;
  return Execute(context.signal, context.metadata, group, std::move(operation)).status();
}

absl::StatusOr<uint64_t> RewriteRuns(JobContext& context, GroupId group,
                                     std::vector<Rewrite> rewrites, bool old_data) {
  Rewriting rewriting(context, group, old_data);
  std::map<Pool, bool> takes;
  for (Rewrite& rewrite : rewrites) {
    const auto [pool, is_new] = takes.try_emplace(PoolOf(rewrite));
    if (is_new)
      pool->second = (old_data ? TakesMoves : TakesRewrites)(context.cluster->map(), pool->first);
    if (pool->second) rewriting.Add(std::move(rewrite));
  }
  return rewriting.Run();
}

}  // namespace openefs::control
