#include "control/file_systems/holders/holdings.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/shards.h"
#include "common/snapshots.h"
#include "control/file_systems/transfer/shard_calls.h"

namespace openefs::control {
namespace {

// Most shards have few holdings, so several are asked at once.
constexpr uint32_t kHoldingShardsAtOnce = 32;
// Enough for one page to cover a file system with kMaxShards that holds nothing.
constexpr uint32_t kHoldingRoundsPerPage =
    pb::Holding::Kind_ARRAYSIZE * kMaxShards / kHoldingShardsAtOnce;

// Walks through the kinds, and within each kind through the shards.
class HoldingWalk {
 public:
  HoldingWalk(metadata::MetadataClient* client, const HoldingQuery* query)
      : client_(*client),
        query_(*query),
        first_shard_(query->file ? ShardNumber(query->file->fs_id()) : 0),
        end_shard_(query->file ? first_shard_ + 1 : ShardCount(query->fs)),
        shard_(first_shard_) {}

  // False: no page has ended with this token.
  bool Resume(const std::string& token) {
    const std::vector<std::string> parts = absl::StrSplit(token, '.');
    return parts.size() == 3 && absl::SimpleAtoi(parts[0], &kind_) &&
           pb::Holding::Kind_IsValid(kind_) && absl::SimpleAtoi(parts[1], &shard_) &&
           shard_ >= first_shard_ && shard_ < end_shard_ &&
           absl::WebSafeBase64Unescape(parts[2], &after_);
  }

  absl::StatusOr<HoldingPage> Run() {
    for (uint32_t round = 0; round < kHoldingRoundsPerPage && !IsOver() && !IsFull(); ++round) {
      OPENEFS_ASSIGN_OR_RETURN(const std::vector<pb::OperationResult> results, AskNextShards());
      for (const pb::OperationResult& result : results) {
        if (!Take(result.holdings())) break;
      }
    }
    if (!IsOver())
      page_.token = absl::StrCat(kind_, ".", shard_, ".", absl::WebSafeBase64Escape(after_));
    return std::move(page_);
  }

 private:
  bool IsOver() const { return !pb::Holding::Kind_IsValid(kind_); }
  bool IsFull() const { return page_.holdings.size() >= query_.limit; }

  absl::StatusOr<std::vector<pb::OperationResult>> AskNextShards() {
    pb::Operation operation;
    pb::ListHoldings& list = *operation.mutable_list_holdings();
    list.set_kind(static_cast<pb::Holding::Kind>(kind_));
    if (query_.file) list.set_file_id(FileIdOf(*query_.file));
    list.set_client_id(query_.client_id);
    list.set_after(after_);
    list.set_limit(query_.limit - page_.holdings.size());
    const uint32_t end = std::min(end_shard_, shard_ + (after_.empty() ? kHoldingShardsAtOnce : 1));
    std::vector<FileSystemId> shards;
    for (uint32_t shard = shard_; shard < end; ++shard) shards.push_back(ShardId(query_.fs, shard));
    return CallShards(client_, std::make_shared<StopSignal>(), shards, operation);
  }

  // Takes the result of the current shard. False: the shard has more.
  bool Take(const pb::HoldingsResult& result) {
    for (const pb::Holding& holding : result.holdings()) {
      if (IsFull()) return false;
      page_.holdings.push_back(holding);
      after_ = holding.position();
    }
    after_ = result.next();
    if (!after_.empty()) return false;
    if (++shard_ == end_shard_) {
      shard_ = first_shard_;
      ++kind_;
    }
    return true;
  }

  metadata::MetadataClient& client_;
  const HoldingQuery& query_;
  const uint32_t first_shard_;
  const uint32_t end_shard_;

  int kind_ = pb::Holding::LOCK;
  uint32_t shard_;
  std::string after_;
  HoldingPage page_;
};

}  // namespace

absl::StatusOr<HoldingPage> ListHoldingPage(metadata::MetadataClient& client,
                                            const HoldingQuery& query) {
  HoldingWalk walk(&client, &query);
  if (!query.token.empty() && !walk.Resume(query.token))
    return absl::InvalidArgumentError("NextToken must be one that the same query has returned.");
  return walk.Run();
}

}  // namespace openefs::control
