#include "control/file_systems/lifecycle/rewrite_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include "common/cold_bucket.h"
#include "common/log.h"
#include "common/shards.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/headroom.h"
#include "control/file_systems/lifecycle/stopped_rewrites.h"
#include "control/file_systems/lifecycle/wide_blobs.h"
#include "datastore/codes/code_table.h"
#include "metadata/contract/merge_key.h"
#include "metadata/contract/plan_bytes.h"
#include "metadata/contract/rewrite_commit.h"

namespace openefs::control {
namespace {

using Piece = pb::ReadPlanResult::Piece;

FileSystemId FileSystemOfRewrite(const Rewrite& rewrite) {
  return WholeFileSystem(metadata::FileSystemOfMerge(rewrite.run.key()).value_or(0));
}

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
void Assemble(const pb::ReadPlanResult& plan, const BlobParts& parts, std::string* bytes) {
  for (const Piece& piece : plan.pieces()) {
    if (piece.has_blob()) {
      const BlobPart& part = parts.at(FromProto(piece.blob().id()));
      bytes->append(part.bytes, piece.blob().blob_offset() - part.begin, piece.length());
    } else if (piece.hole()) {
      bytes->append(piece.length(), '\0');
    } else {
      bytes->append(piece.inline_data());
    }
  }
}

Pool PoolOf(const Rewrite& rewrite) {
  return {static_cast<StorageClass>(rewrite.run.storage_class()), rewrite.home.zone};
}

// A read of a blob whose nodes are away would keep the job from other files until it gives up.
bool IsReadable(JobContext& context, const BlobParts& parts) {
  const pb::ClusterMap& map = context.cluster->map();
  return std::ranges::all_of(parts, [&](const auto& part) {
    if (part.first.in_bucket()) return context.blobs.ReachesBucket(/*writes=*/false);
    const auto& groups = map.placement_groups();
    const auto group =
        std::ranges::find(groups, part.first.placement_group(), &pb::PlacementGroup::id);
    const datastore::CodeSpec* code =
        group == groups.end() ? nullptr : datastore::FindCode(group->code());
    const auto is_up = [&map](NodeId id) { return IsUp(map, id); };
    return code == nullptr || std::ranges::count_if(group->node_ids(), is_up) >= code->k;
  });
}

bool DisksTakeRewrites(const pb::ClusterMap& map, const Pool& pool) {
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

bool BucketTakes(const pb::ClusterMap& map, const Pool& pool) {
  return UsesBucket(map) && pool.storage_class != StorageClass::kStandard;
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
  Rewriting(JobContext& context, GroupId group, RewriteOptions options)
      : context_(context),
        group_(group),
        options_(options),
        calls_(context.signal),
        filler_(context.cluster->map()) {}

  // A run that cannot be read now is left for a later pass.
  void Add(Rewrite& rewrite) {
    BlobParts parts = PartsOf(rewrite.run.plan());
    if (!IsReadable(context_, parts)) return;
    if (filler_.Add(rewrite.run, PoolOf(rewrite))) tasks_.emplace_back();
    tasks_.back().runs.push_back({&rewrite, std::move(parts)});
    ++tasks_.back().unread;
  }

  absl::StatusOr<Rewritten> Run() {
    for (Task& task : tasks_) task.in_bucket = GoesToBucket(task);
    if (!context_.blobs.ReachesBucket(/*writes=*/true))
      std::erase_if(tasks_, [](const Task& task) { return task.in_bucket; });
    for (size_t i = 0; i < tasks_.size(); ++i) {
      for (Source& source : tasks_[i].runs) Read(i, source, source.parts.begin());
    }
    if (!calls_.Finish()) return absl::CancelledError("stopping");
    for (const auto& [fs, violation] : violations_) StopRewrites(context_, fs, violation);
    if (!failure_.ok()) {
      Log(LogLevel::kWarning, "control.rewrite.failed",
          {{"group", group_}, {"error", failure_.ToString()}});
    }
    return std::move(rewritten_);
  }

 private:
  struct Source {
    Rewrite* rewrite;
    BlobParts parts;
  };
  // One new blob.
  struct Task {
    std::vector<Source> runs;
    size_t unread = 0;
    bool in_bucket = false;
    std::optional<datastore::WrittenBlob> blob;

    const Rewrite& first() const { return *runs.front().rewrite; }
    uint64_t Bytes() const {
      uint64_t bytes = 0;
      for (const Source& source : runs) bytes += metadata::BytesOf(source.rewrite->run.plan());
      return bytes;
    }
  };

  // A short blob that waited for the disks would keep large files from moving.
  bool GoesToBucket(const Task& task) const {
    const pb::ClusterMap& map = context_.cluster->map();
    const Pool pool = PoolOf(task.first());
    return BucketTakes(map, pool) &&
           (task.Bytes() >= kLeastObjectBytes || !DisksTakeRewrites(map, pool) ||
            !CheckHeadroom(map, pool).ok());
  }

  void Read(size_t i, Source& source, BlobParts::iterator next) {
    if (next == source.parts.end()) {
      if (--tasks_[i].unread == 0) Write(i);
      return;
    }
    const BlobPart& part = next->second;
    const uint32_t length = part.end - part.begin;
    const auto then = [this, i, &source, next, length](absl::StatusOr<BufferList> read) {
      if (read.ok() && TotalBytes(*read) != length)
        read = absl::InternalError("a blob gave fewer bytes than asked");
      if (!read.ok()) return failure_.Update(read.status());
      next->second.bytes.reserve(length);
      for (const Buffer& buffer : *read) next->second.bytes.append(buffer.view());
      Read(i, source, std::next(next));
    };
    context_.blobs.Read({next->first, part.blob_length, part.begin, length,
                         source.rewrite->home.key, source.rewrite->requester},
                        calls_.Expect(then));
  }

  void Write(size_t i) {
    Task& task = tasks_[i];
    std::string bytes;
    bytes.reserve(task.Bytes());
    for (Source& source : task.runs)
      Assemble(source.rewrite->run.plan(), std::exchange(source.parts, {}), &bytes);
    const auto then = [this, i](absl::StatusOr<datastore::WrittenBlob> written) {
      if (!written.ok()) return failure_.Update(written.status());
      tasks_[i].blob = *written;
      Commit(i);
    };
    context_.blobs.Write(
        {Buffer::FromString(std::move(bytes))},
        {task.first().home.key, PoolOf(task.first()), task.first().requester, task.in_bucket},
        calls_.Expect(then));
  }

  // The runs of a file may be committed in any order, since each is judged by its source.
  void Commit(size_t i) {
    const auto then = [this, i](absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> answer) {
      if (!answer.ok()) return failure_.Update(answer.status());
      const Task& task = tasks_[i];
      rewritten_.offered.insert(task.first().run.key());
      const auto& results = (*answer)->results();
      uint64_t kept = 0;
      for (int run = 0; run < std::min<ptrdiff_t>(results.size(), std::ssize(task.runs)); ++run) {
        if (!results[run].violation().empty())
          violations_[FileSystemOfRewrite(task.first())] = results[run].violation();
        if (!results[run].write().has_kept_blob()) continue;
        rewritten_.bytes +=
            metadata::BytesOf(task.runs[static_cast<size_t>(run)].rewrite->run.plan());
        ++kept;
      }
      context_.items.Add(kept);
    };
    context_.metadata.Execute(CommitOf(tasks_[i]), calls_.Expect(then));
  }

  std::unique_ptr<pb::SegmentRequest> CommitOf(const Task& task) const {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(group_);
    pb::NewBlob blob;
    *blob.mutable_id() = ToProto(task.blob->id);
    blob.set_length(task.blob->length);
    blob.set_missing_mask(task.blob->missing_mask);
    blob.set_membership(task.blob->membership);
    uint32_t part_offset = 0;
    for (const Source& source : task.runs) {
      const pb::MergesResult::Merge& run = source.rewrite->run;
      pb::Operation& commit = *request->add_operations();
      commit = metadata::CommitOfRewrite(run, &blob, options_.old_data);
      if (task.runs.size() == 1) break;
      commit.mutable_commit_merge()->set_part_offset(part_offset);
      commit.mutable_commit_merge()->set_part_length(
          static_cast<uint32_t>(metadata::BytesOf(run.plan())));
      part_offset += commit.commit_merge().part_length();
    }
    return request;
  }

  JobContext& context_;
  const GroupId group_;
  const RewriteOptions options_;
  Calls calls_;
  BlobFiller filler_;
  std::vector<Task> tasks_;
  absl::Status failure_;  // the first
  std::map<FileSystemId, std::string> violations_;
  Rewritten rewritten_;
};

}  // namespace

bool TakesRewrites(const pb::ClusterMap& map, const Pool& pool) {
  return BucketTakes(map, pool) || DisksTakeRewrites(map, pool);
}

bool TakesMoves(const pb::ClusterMap& map, const Pool& pool) {
  return BucketTakes(map, pool) || (DisksTakeRewrites(map, pool) && CheckHeadroom(map, pool).ok());
}

absl::Status TrackRows(JobContext& context, GroupId group, const pb::TrackExtents& track) {
  pb::Operation operation;
  *operation.mutable_track_extents() = track;
  return Execute(context.metadata, group, std::move(operation), {.signal = context.signal})
      .status();
}

absl::StatusOr<Rewritten> RewriteRuns(JobContext& context, GroupId group,
                                      std::vector<Rewrite> rewrites, RewriteOptions options) {
  if (!rewrites.empty()) {
    // While the system group is away, the file systems' own groups refuse what would do harm.
    const auto stopped = FindStoppedRewrites(context).value_or(std::set<FileSystemId>());
    std::erase_if(rewrites,
                  [&](const Rewrite& each) { return stopped.contains(FileSystemOfRewrite(each)); });
  }
  Rewriting rewriting(context, group, options);
  const auto is_open = options.old_data ? TakesMoves : TakesRewrites;
  std::map<Pool, bool> takes;
  for (Rewrite& rewrite : rewrites) {
    const auto [pool, is_new] = takes.try_emplace(PoolOf(rewrite));
    if (is_new) pool->second = is_open(context.cluster->map(), pool->first);
    if (pool->second) rewriting.Add(rewrite);
  }
  return rewriting.Run();
}

}  // namespace openefs::control
