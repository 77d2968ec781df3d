// The front-end's part of early answers (metadata/service/early_answer.h). It keeps the receipt of
// each CLOSE that a majority did not hold yet, and sends it back a moment later. The leader that
// gave it confirms it from memory; any other closes the open through the log. A receipt is sent
// until some leader has done either, however long an election or a partition lasts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/client/metadata_client.h"

namespace openefs::metadata {

// Any thread. It lives as long as it has receipts, or until a call of it ends as CANCELLED.
class CloseRepeater : public std::enable_shared_from_this<CloseRepeater> {
 public:
  // A receipt is sent after one to two of these: by then a majority holds its CLOSE.
  static constexpr int64_t kRoundMs = 200;
  // A few seconds of the busiest front-end, and some 10 MiB. Beyond it, CLOSEs wait for a majority.
  static constexpr size_t kMaxReceipts = 65'536;

  struct Transport {
    // As MetadataClient::Execute.
    std::function<void(std::unique_ptr<pb::SegmentRequest>, SegmentCallback)> send;
    // As GrowingMetadataClient::After.
    std::function<void(int64_t, absl::AnyInvocable<void()>)> after;
  };

  explicit CloseRepeater(Transport transport) : transport_(std::move(transport)) {}

  // For every request, before it is sent. Returns the callback to send it with.
  SegmentCallback Watch(pb::SegmentRequest& request, SegmentCallback done);

  // That no leader has confirmed.
  size_t receipts() const;

 private:
  using Destination = std::pair<FileSystemId, GroupId>;  // as the CLOSE was addressed
  using Receipts = std::vector<pb::CloseReceipt>;

  void Keep(Destination destination, Receipts receipts);
  void ScheduleRound();
  void RunRound();
  void Send(Destination destination, Receipts receipts);

  const Transport transport_;

  mutable Mutex mu_;
  std::map<Destination, Receipts> fresh_ ABSL_GUARDED_BY(mu_);  // since the last round
  std::map<Destination, Receipts> due_ ABSL_GUARDED_BY(mu_);    // for the next round
  size_t receipts_ ABSL_GUARDED_BY(mu_) = 0;                    // with those under way
  bool scheduled_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace openefs::metadata
