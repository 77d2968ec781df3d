#include "control/file_systems/lifecycle/rewrite_run.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include "common/cold_bucket.h"
#include "common/log.h"
#include "common/shards.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/headroom.h"
#include "control/core/pipeline/transfer_memory.h"
#include "control/file_systems/lifecycle/rewrite_share.h"
#include "control/file_systems/lifecycle/stopped_rewrites.h"
#include "control/file_systems/lifecycle/wide_blobs.h"
#include "datastore/codes/code_table.h"
#include "metadata/contract/merge_key.h"
#include "metadata/contract/plan_bytes.h"
#include "metadata/contract/rewrite_commit.h"

namespace openefs::control {
namespace {

using Piece = pb::ReadPlanResult::Piece;

// A window that has grown is noticed after so long.
constexpr int64_t kLookMs = 20;
// A shorter blob counts as this long, which bounds the number of those under way.
constexpr uint64_t kLeastTaskBytes = 32 << 10;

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
      : answers_(std::make_shared<Inbox<absl::AnyInvocable<void()>>>(signal)) {}

  // The callback for one call. `then` gets its answer inside HandleNext, and may begin further
  // calls.
  template <typename Then>
  auto Expect(Then then) {
    ++open_;
    return [answers = std::weak_ptr(answers_), then](auto answer) {
      const auto inbox = answers.lock();
      if (inbox == nullptr) return;
      inbox->Put([then, answer = std::move(answer)]() mutable { then(std::move(answer)); });
    };
  }

  // Handles the next answer, if one comes within `ms`. Each call has a deadline of its own.
  void HandleNext(int64_t ms) {
    auto next = answers_->Take(ms);
    if (!next.has_value()) return;
    --open_;
    (*next)();
  }

  bool empty() const { return open_ == 0; }

 private:
  const std::shared_ptr<Inbox<absl::AnyInvocable<void()>>> answers_;
  size_t open_ = 0;
};

class Rewriting {
 public:
  Rewriting(JobContext& context, GroupId group, RewriteOptions options)
      : context_(context), group_(group), options_(std::move(options)), calls_(context.signal) {}

  absl::StatusOr<Rewritten> Run(std::vector<Rewrite> rewrites) {
    // While the system group is away, the file systems' own groups refuse what would do harm.
    if (!rewrites.empty())
      stopped_ = FindStoppedRewrites(context_).value_or(std::set<FileSystemId>());
    Begin(std::move(rewrites));
    bool has_more = options_.list_more != nullptr && rewritten_.used_bucket;
    while (!context_.signal->Stopped()) {
      if (context_.renew_lease) context_.renew_lease();
      has_more = has_more && failure_.ok() && context_.clock.MonotonicMs() < last_list_ms_;
      if (has_more && HasRoom() && memory_.TryGrow(RewriteWindow::kLeastBytes)) {
        auto more = options_.list_more();
        has_more = more.has_value();
        if (has_more) Begin(*std::move(more));
        memory_.Shrink(RewriteWindow::kLeastBytes);
      } else if (calls_.empty()) {
        break;
      } else {
        calls_.HandleNext(kLookMs);
      }
    }
    if (!calls_.empty()) return absl::CancelledError("stopping");
    for (const auto& [fs, violation] : violations_) StopRewrites(context_, fs, violation);
    if (!failure_.ok()) {
      Log(LogLevel::kWarning, "control.rewrite.failed",
          {{"group", group_}, {"error", failure_.ToString()}});
    }
    return std::move(rewritten_);
  }

 private:
  struct Source {
    Rewrite rewrite;
    BlobParts parts;
  };
  // One new blob.
  struct Task {
    std::vector<Source> runs;
    size_t unread = 0;
    bool in_bucket = false;
    uint64_t claimed_bytes = 0;
    std::optional<datastore::WrittenBlob> blob;

    const Rewrite& first() const { return runs.front().rewrite; }
    uint64_t Bytes() const {
      uint64_t bytes = 0;
      for (const Source& source : runs) bytes += metadata::BytesOf(source.rewrite.run.plan());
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

  // The first limit protects the data nodes. It grows with what they, or the bucket, have given, so
  // that a commit after a download over a thin link is not too late.
  bool HasRoom() const {
    return near_bytes_ <
               std::min(RewriteWindow::kLeastBytes + read_bytes_, RewriteWindow::kMostBytes) &&
           upload_bytes_ < context_.blobs.BucketWindowBytes();
  }

  // A run that cannot be read or written now is left for a later pass.
  std::vector<Task> TasksOf(std::vector<Rewrite> rewrites) {
    const auto is_open = options_.old_data ? TakesMoves : TakesRewrites;
    BlobFiller filler(context_.cluster->map());
    std::vector<std::pair<Source, bool>> sources;  // and whether it begins a blob
    sources.reserve(rewrites.size());              // the filler refers to them
    for (Rewrite& rewrite : rewrites) {
      const auto [pool, is_new] = open_pools_.try_emplace(PoolOf(rewrite));
      if (is_new) pool->second = is_open(context_.cluster->map(), pool->first);
      if (!pool->second || stopped_.contains(FileSystemOfRewrite(rewrite))) continue;
      // Several lists may name a shared blob.
      if (rewrite.run.has_triggers() && !relocated_.insert(rewrite.run.key()).second) continue;
      BlobParts parts = PartsOf(rewrite.run.plan());
      if (!IsReadable(context_, parts)) continue;
      auto& [source, begins] =
          sources.emplace_back(Source{std::move(rewrite), std::move(parts)}, false);
      begins = filler.Add(source.rewrite.run, pool->first);
    }
    std::vector<Task> tasks;
    for (auto& [source, begins] : sources) {
      if (begins) tasks.emplace_back();
      tasks.back().runs.push_back(std::move(source));
    }
    return tasks;
  }

  void Begin(std::vector<Rewrite> rewrites) {
    const bool takes_uploads = context_.blobs.ReachesBucket(/*writes=*/true);
    for (Task& planned : TasksOf(std::move(rewrites))) {
      planned.in_bucket = GoesToBucket(planned);
      if (planned.in_bucket && !takes_uploads) continue;
      Task& task = tasks_.emplace_back(std::move(planned));
      task.unread = task.runs.size();
      task.claimed_bytes = std::max(task.Bytes(), kLeastTaskBytes);
      memory_.Grow(task.claimed_bytes);
      near_bytes_ += task.claimed_bytes;
      if (task.in_bucket) upload_bytes_ += task.claimed_bytes;
      rewritten_.used_bucket |= task.in_bucket;
      for (Source& source : task.runs) Read(task, source, source.parts.begin());
    }
  }

  // After a failure no list follows, so only a task that has its blob gives back its room.
  void Release(const Task& task) {
    memory_.Shrink(task.claimed_bytes);
    (task.in_bucket ? upload_bytes_ : near_bytes_) -= task.claimed_bytes;
  }

  void Read(Task& task, Source& source, BlobParts::iterator next) {
    if (next == source.parts.end()) {
      if (--task.unread == 0) Write(task);
      return;
    }
    rewritten_.used_bucket |= next->first.in_bucket();
    const BlobPart& part = next->second;
    const uint32_t length = part.end - part.begin;
    const auto then = [this, &task, &source, next, length](absl::StatusOr<BufferList> read) {
      if (read.ok() && TotalBytes(*read) != length)
        read = absl::InternalError("a blob gave fewer bytes than asked");
      if (!read.ok()) return failure_.Update(read.status());
      next->second.bytes.reserve(length);
      for (const Buffer& buffer : *read) next->second.bytes.append(buffer.view());
      Read(task, source, std::next(next));
    };
    context_.blobs.Read({next->first, part.blob_length, part.begin, length, source.rewrite.home.key,
                         source.rewrite.requester},
                        calls_.Expect(then));
  }

  void Write(Task& task) {
    read_bytes_ += task.claimed_bytes;
    if (task.in_bucket) near_bytes_ -= task.claimed_bytes;
    std::string bytes;
    bytes.reserve(task.Bytes());
    for (Source& source : task.runs)
      Assemble(source.rewrite.run.plan(), std::exchange(source.parts, {}), &bytes);
    const auto then = [this, &task](absl::StatusOr<datastore::WrittenBlob> written) {
      if (!written.ok()) return failure_.Update(written.status());
      task.blob = *written;
      Release(task);
      Commit(task);
    };
    context_.blobs.Write(
        {Buffer::FromString(std::move(bytes))},
        {task.first().home.key, PoolOf(task.first()), task.first().requester, task.in_bucket},
        calls_.Expect(then));
  }

  // The runs of a file may be committed in any order, since each is judged by its source.
  void Commit(Task& task) {
    const auto then = [this, &task](absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> answer) {
      if (!answer.ok()) return failure_.Update(answer.status());
      rewritten_.offered.insert(task.first().run.key());
      const auto& results = (*answer)->results();
      uint64_t kept = 0;
      for (int run = 0; run < std::min<ptrdiff_t>(results.size(), std::ssize(task.runs)); ++run) {
        if (!results[run].violation().empty())
          violations_[FileSystemOfRewrite(task.first())] = results[run].violation();
        if (!results[run].write().has_kept_blob()) continue;
        rewritten_.bytes +=
            metadata::BytesOf(task.runs[static_cast<size_t>(run)].rewrite.run.plan());
        ++kept;
      }
      context_.items.Add(kept);
      task.runs = std::vector<Source>();  // their plans may hold inline data
    };
    context_.metadata.Execute(CommitOf(task), calls_.Expect(then));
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
      const pb::MergesResult::Merge& run = source.rewrite.run;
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
  const int64_t last_list_ms_ = context_.clock.MonotonicMs() + options_.listing_ms;
  Calls calls_;
  std::set<FileSystemId> stopped_;
  std::map<Pool, bool> open_pools_;
  std::set<std::string> relocated_;
  std::deque<Task> tasks_;
  MemoryClaim memory_;
  uint64_t near_bytes_ = 0;    // of the tasks that are being read, or written to disks
  uint64_t upload_bytes_ = 0;  // of those for the bucket
  uint64_t read_bytes_ = 0;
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
  return Rewriting(context, group, std::move(options)).Run(std::move(rewrites));
}

}  // namespace openefs::control
