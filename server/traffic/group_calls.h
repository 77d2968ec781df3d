// Calls that one thread makes to several metadata groups, so that a silent group holds up no other.
#pragma once

#include <map>
#include <memory>
#include "absl/functional/any_invocable.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::traffic {

// One thread at a time.
class GroupCalls {
 public:
  using Result = absl::StatusOr<pb::OperationResult>;
  using Done = absl::AnyInvocable<void(const Result&)>;

  // `client` outlives it.
  explicit GroupCalls(metadata::MetadataClient* client) : client_(client) {}

  // `done` runs within a later TakeAnswers, or never.
  void Start(GroupId group, pb::Operation operation, Done done);
  bool Awaits(GroupId group) const { return awaited_.contains(group); }
  // Takes answers as they come, until none is awaited or `ms` have passed.
  void TakeAnswers(int64_t ms);

 private:
  struct Answer {
    GroupId group;
    Result result;
    Done done;
  };

  metadata::MetadataClient* const client_;
  const std::shared_ptr<Inbox<Answer>> answers_ =
      std::make_shared<Inbox<Answer>>(std::make_shared<StopSignal>());
  std::map<GroupId, int> awaited_;
};

}  // namespace openefs::traffic
