#include "metadata/service/request_check.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/front_ends.h"
#include "common/limits.h"
#include "common/user_groups.h"
#include "metadata/client/lanes.h"
#include "metadata/contract/client_id.h"
#include "metadata/contract/operation_properties.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/contract/stateid.h"
#include "metadata/ops/operation.h"
#include "metadata/rules.h"

namespace openefs::metadata {
namespace {

bool OfLeaderMemory(const pb::Operation& operation) {
  return operation.has_renew_leases() || operation.has_data_node_heartbeat() ||
         operation.has_share_throughput();
}

bool AboutFrontEnds(const pb::Operation& operation) {
  return operation.has_front_end_heartbeat() || operation.has_list_front_ends();
}

bool TellsTooMuch(const pb::Operation& operation) {
  if (operation.share_throughput().demands_size() > kMaxDemands) return true;
  if (!operation.has_front_end_heartbeat()) return false;
  const pb::FrontEnd& self = operation.front_end_heartbeat().self();
  return self.clients_size() > static_cast<int>(kMaxToldClients) ||
         self.ByteSizeLong() > kMaxFrontEndBytes;
}

// What IsSmallRead allows for all pages of directories and plans of READs in a segment.
constexpr uint64_t kLittleBytes = 64 << 10;
constexpr uint64_t kTooMuch = kLittleBytes + 1;

// Bytes that an operation may answer with, where that says how long it takes; kTooMuch where it is
// not known.
uint64_t BytesToRead(const pb::Operation& operation) {
  using Answer = OperationProperties::Answer;
  switch (PropertiesOf(operation).answer) {
    case Answer::kSmall:
      return 0;
    case Answer::kPage:
      return operation.read_dir().max_bytes();
    case Answer::kPlan:
      return operation.read_plan().count();
    case Answer::kScan:
    case Answer::kLong:
      break;
  }
  return kTooMuch;
}

// Such a stateid stands for no open, so it is checked against everybody's share reservations.
bool StandsForNoOpen(const pb::Stateid& stateid) {
  const StateidClass kind = ParseStateid(stateid).kind;
  return kind == StateidClass::kAnonymous || kind == StateidClass::kBypass;
}

bool OnlyFinds(const pb::Open& open) {
  const bool finds = open.create_mode() == pb::Open::NO_CREATE ||
                     (open.create_mode() == pb::Open::UNCHECKED && !open.attributes().has_size());
  return finds && open.share_deny() == 0;
}

bool LooksAtLapsed(const pb::Operation& operation) {
  using Lapsed = OperationProperties::Lapsed;
  const Lapsed lapsed = PropertiesOf(operation).lapsed;
  if (lapsed != Lapsed::kIfAnon) return lapsed == Lapsed::kMinds;
  if (operation.has_write_commit()) return StandsForNoOpen(operation.write_commit().stateid());
  if (operation.has_read_plan()) return StandsForNoOpen(operation.read_plan().stateid());
  return StandsForNoOpen(operation.seek().stateid());
}

}  // namespace

bool NeedsNewerRules(const pb::SegmentRequest& request, uint32_t rules) {
  return std::ranges::any_of(request.operations(), [rules](const pb::Operation& operation) {
    return SinceRules(operation) > rules;
  });
}

bool MindsLapsed(const pb::SegmentRequest& request) {
  return std::any_of(request.operations().begin(), request.operations().end(), LooksAtLapsed);
}

bool IsLeaderMemoryCall(const pb::SegmentRequest& request) {
  return request.operations_size() == 1 && OfLeaderMemory(request.operations(0));
}

bool IsAboutFrontEnds(const pb::SegmentRequest& request) {
  return request.operations_size() == 1 && AboutFrontEnds(request.operations(0));
}

bool IsAboutLeases(const pb::SegmentRequest& request) {
  const pb::Operation& first = request.operations(0);
  return request.operations_size() == 1 && (first.has_change_leases() || first.has_watch_leases());
}

bool IsSmallRead(const pb::SegmentRequest& request) {
  uint64_t bytes = 0;  // 64 operations of 32 bits each do not overflow it
  for (const pb::Operation& operation : request.operations()) bytes += BytesToRead(operation);
  return bytes <= kLittleBytes;
}

bool MayBeShortRead(const pb::SegmentRequest& request) {
  return std::ranges::all_of(request.operations(), [](const pb::Operation& operation) {
    return PropertiesOf(operation).answer != OperationProperties::Answer::kLong;
  });
}

bool MayStayUnlogged(const pb::SegmentRequest& request) {
  if (!request.has_slot() || (IsReplayKey(request.slot()) && !IsCounted(request))) return false;
  uint64_t bytes = 0;
  bool has_read = false;
  for (const pb::Operation& operation : request.operations()) {
    if (operation.has_open() && !OnlyFinds(operation.open())) return false;
    // Front-ends send one READ in a segment. It looks at kMaxExtentsPerRead rows at most.
    if (operation.has_read_plan() && !std::exchange(has_read, true)) continue;
    if (!operation.has_open() && !operation.has_close()) bytes += BytesToRead(operation);
  }
  return bytes <= kLittleBytes;
}

absl::Status CheckRequest(const pb::SegmentRequest& request, size_t bytes) {
  const int count = request.operations_size();
  if (bytes > kMaxSegmentBytes) {
    return absl::InvalidArgumentError(absl::StrCat("an operation batch of ", bytes, " bytes"));
  }
  if (count < 1 || count > static_cast<int>(kMaxOperations) ||
      request.first_operation_index() > kMaxOperations) {
    return absl::InvalidArgumentError(absl::StrCat("an operation batch of ", count, " operations"));
  }
  if (request.credentials().gids_size() > static_cast<int>(kMaxCredentialGroups)) {
    return absl::InvalidArgumentError("too many groups in the credentials");
  }
  const uint32_t slots = IsReplayKey(request.slot()) ? kReplaySlots : kMaxSlots;
  if (request.has_slot() &&
      (request.slot().session_id().size() != kSessionIdBytes || request.slot().slot() >= slots)) {
    return absl::InvalidArgumentError("not a session's slot");
  }
  for (const pb::Operation& operation : request.operations()) {
    if (operation.kind_case() == pb::Operation::KIND_NOT_SET) {
      return absl::InvalidArgumentError("an unknown operation");
    }
    if (operation.raise_rules().version() > kNewestRules) {
      return absl::InvalidArgumentError("unsupported feature version");
    }
    if ((OfLeaderMemory(operation) || AboutFrontEnds(operation)) && count != 1) {
      return absl::InvalidArgumentError("an in-memory leader operation must be alone in its batch");
    }
    if (TellsTooMuch(operation)) {
      return absl::InvalidArgumentError("the front-end's report is too large");
    }
  }
  return absl::OkStatus();
}

Requester RequesterOf(const pb::SegmentRequest& request) {
  // Heartbeats take turns like a file system of their own, whose clients are their kinds.
  constexpr uint64_t kHeartbeats = UINT64_MAX;
  if (IsHeartbeat(request)) {
    return {.file_system = kHeartbeats,
            .client = static_cast<uint64_t>(request.operations(0).kind_case()),
            .below_guarantee = {.file_system = true}};
  }
  const uint64_t client =
      request.host() != 0 ? request.host() : ClientOfSession(request.slot().session_id());
  if (IsSharded(request.fs_id()))
    return {WholeFileSystem(request.fs_id()), ClientInShard(client, 0)};
  for (const pb::Operation& operation : request.operations()) {
    if (operation.has_put_file()) return {operation.put_file().file().fs_id(), client};
    if (operation.has_put_root()) return {operation.put_root().fs_id(), client};
  }
  const FileSystemId current = request.registers().current().fs_id();
  return {current == 0 && client != 0 ? request.fs_id() : current, client};
}

bool IsJobLeasePoll(const pb::SegmentRequest& request) {
  const auto& operations = request.operations();
  if (operations.empty() || operations.size() > 2 || !operations[0].has_acquire_job_lease())
    return false;
  return operations.size() == 1 || (operations[1].has_acquire_job_lease() &&
                                    operations[1].acquire_job_lease().lease_ms() == 0);
}

}  // namespace openefs::metadata
