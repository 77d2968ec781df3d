#include "control/file_systems/bucket/sole_writer.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/object_format.h"

namespace openefs::control {
namespace {

// A control node that stalls may store its token some rounds late. A round that fails draws none.
constexpr int kKeptTokens = 24;
constexpr size_t kTokenBytes = 16;
constexpr size_t kMostListedTokens = 1'000;

absl::StatusOr<uint64_t> ReadRecoveryMark(JobContext& context) {
  uint64_t mark = context.cluster->map().membership_floor();
  for (const GroupId group : NamespaceGroups(*context.cluster)) {
    pb::Operation list;
    list.mutable_list_placed_blobs()->set_placement_group(kBucketGroups[0]);
    list.mutable_list_placed_blobs()->set_limit(1);
    OPENEFS_ASSIGN_OR_RETURN(
        const pb::OperationResult listed,
        Execute(context.metadata, group, std::move(list), {.signal = context.signal}));
    mark += listed.placed_blobs().recovered_index();
  }
  return mark;
}

absl::StatusOr<std::vector<std::string>> ListTokens(const Bucket& bucket) {
  OPENEFS_ASSIGN_OR_RETURN(const auto page,
                           bucket.store().ListAfter(kWriterTokens, "", kMostListedTokens));
  std::vector<std::string> names;
  for (const auto& [name, bytes] : page) names.push_back(name);
  return names;
}

bool IsOwnToken(const pb::BucketSweep& sweep, const std::string& name) {
  return std::ranges::count(sweep.tokens(), name) > 0;
}

// Returns the token that is to be stored. Empty: another process has counted this round.
absl::StatusOr<std::string> DrawToken(metadata::RecordStore& records, uint64_t round) {
  std::string token;
  OPENEFS_RETURN_IF_ERROR(ChangeBucketRecord<pb::BucketSweep>(
      records, bucket_keys::kSweep, [&](pb::BucketSweep& sweep) {
        token.clear();
        if (sweep.round() != round) return false;
        // The round's earlier attempts may have stored it. A clone draws one of its own next time.
        const bool has_token = sweep.token_round() == round + 1;
        token = has_token ? sweep.tokens(0)
                          : kWriterTokens +
                                absl::BytesToHexString(SystemRandom::Get()->Bytes(kTokenBytes));
        if (has_token) return false;
        auto& tokens = *sweep.mutable_tokens();
        if (tokens.size() == kKeptTokens) tokens.RemoveLast();
        tokens.Add(std::string(token));
        std::rotate(tokens.begin(), tokens.end() - 1, tokens.end());
        sweep.set_token_round(round + 1);
        return true;
      }));
  return token;
}

}  // namespace

absl::Status CountRound(JobContext& context, const Bucket& bucket, const pb::BucketSweep& sweep,
                        uint64_t cluster_ms) {
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_RETURN_IF_ERROR(bucket.CheckIdentity());
  OPENEFS_ASSIGN_OR_RETURN(const std::string token, DrawToken(records, sweep.round()));
  if (token.empty()) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(bucket.store().Put(token, "in use"));
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<std::string> listed, ListTokens(bucket));
  if (std::ranges::count(listed, token) == 0)
    return absl::UnavailableError("the bucket's listing lacks an object that was just written");
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t mark, ReadRecoveryMark(context));
  std::vector<std::string> outdated;
  pb::BucketSweep::Stop stop = pb::BucketSweep::NONE;
  OPENEFS_RETURN_IF_ERROR(
      ChangeBucketRecord<pb::BucketSweep>(records, bucket_keys::kSweep, [&](pb::BucketSweep& now) {
        outdated.clear();
        if (now.round() != sweep.round() || now.take_overs() != sweep.take_overs()) return false;
        if (now.round() == 0) now.set_recovery_mark(mark);
        for (const std::string& name : listed) {
          if (!IsOwnToken(now, name)) now.set_stop(pb::BucketSweep::OTHER_WRITER);
          if (IsOwnToken(now, name) && name != token) outdated.push_back(name);
        }
        if (now.recovery_mark() != mark) now.set_stop(pb::BucketSweep::RECOVERED);
        now.set_round(now.round() + 1);
        now.set_round_ms(cluster_ms);
        stop = now.stop();
        return true;
      }));
  if (stop != pb::BucketSweep::NONE && stop != sweep.stop()) {
    Log(LogLevel::kWarning, "control.bucket.deletion_stopped",
        {{"why", pb::BucketSweep::Stop_Name(stop)}});
  }
  for (const std::string& name : outdated) OPENEFS_RETURN_IF_ERROR(bucket.store().Delete(name));
  return absl::OkStatus();
}

absl::Status TakeOverBucket(JobContext& context, const Bucket& bucket) {
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_RETURN_IF_ERROR(bucket.CheckIdentity());
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t mark, ReadRecoveryMark(context));
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<std::string> listed, ListTokens(bucket));
  OPENEFS_ASSIGN_OR_RETURN(const auto sweep,
                           ReadTyped<pb::BucketSweep>(records, bucket_keys::kSweep));
  for (const std::string& name : listed) {
    if (!IsOwnToken(sweep, name)) OPENEFS_RETURN_IF_ERROR(bucket.store().Delete(name));
  }
  return ChangeBucketRecord<pb::BucketSweep>(records, bucket_keys::kSweep,
                                             [&](pb::BucketSweep& now) {
                                               now.set_stop(pb::BucketSweep::NONE);
                                               now.set_recovery_mark(mark);
                                               now.set_take_overs(now.take_overs() + 1);
                                               now.clear_garbage_list();
                                               now.clear_garbage_parts();
                                               return true;
                                             });
}

}  // namespace openefs::control
