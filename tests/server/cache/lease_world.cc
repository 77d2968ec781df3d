#include "tests/server/cache/lease_world.h"

#include <catch2/catch.hpp>
#include <utility>

#include "absl/strings/str_join.h"
#include "metadata/fsck/check.h"

namespace openefs::metadata::testing {
namespace {

using WorldResponse = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

constexpr int64_t kWorldStepMs = 50;

pb::SegmentRequest SegmentOf(const Operations& operations) {
  pb::SegmentRequest request;
  request.set_group(kFirstNamespaceGroup);
  request.set_fs_id(kFs);
  for (const pb::Operation& operation : operations) *request.add_operations() = operation;
  return request;
}

}  // namespace

LeaseWorld::LeaseWorld(Options options) : options_(std::move(options)) {
  Elect(AddEmptyGroup());
  pb::Operation format;
  format.mutable_format_file_system()->set_fs_id(kFs);
  MustRun({format});
  MustRun({PutRoot(), ChangeMode(0777)});
}

LeaseWorld::~LeaseWorld() {
  for (FrontEnd& front_end : front_ends_) front_end.cache = nullptr;
  workers_.Stop();
}

LeaseWorld::Replica* LeaseWorld::AddReplica(const KvWrites& rows) {
  MetadataServiceOptions options;
  options.node_id = 1;
  options.read_leases = options_.read_leases;
  std::unique_ptr<KvEngine> engine = MakeMemoryKv();
  REQUIRE(engine->Write(rows).ok());
  Replica& replica = replicas_.emplace_back();
  replica.node.clock = &clock_;
  replica.node.commit_at_once = false;
  replica.node.leader = 2;
  replica.group =
      std::make_unique<Group>(Group::Parts{.id = kFirstNamespaceGroup,
                                           .node = &replica.node,
                                           .workers = &workers_,
                                           .clock = &clock_,
                                           .random = &random_,
                                           .first_rules = [this] { return options_.rules; }},
                              std::move(engine), options);
  replica.node.AddGroup(kFirstNamespaceGroup, replica.group->machine());
  replica.group->Tend();
  return &replica;
}

LeaseWorld::Replica* LeaseWorld::AddEmptyGroup() { return AddReplica({}); }

// Its log begins anew.
LeaseWorld::Replica* LeaseWorld::CopyLeader() {
  KvWrites rows;
  const std::unique_ptr<KvSnapshot> state = leader->group->Snapshot();
  for (auto it = state->Scan("", std::string(kKeyPrefixBytes, '\xff')); it->Valid(); it->Next()) {
    const KeyTag tag = TagOf(it->Key());
    if (tag == KeyTag::kAppliedIndex || tag == KeyTag::kUnloggedPosition) continue;
    rows.emplace_back(std::string(it->Key()), std::string(it->Value()));
  }
  return AddReplica(rows);
}

void LeaseWorld::Elect(Replica* replica) {
  if (leader != nullptr) leader->node.Follow(2);
  leader = replica;
  leader->node.Lead();
  Settle();
}

LeaseWorld::FrontEnd& LeaseWorld::AddFrontEnd() {
  FrontEnd& front_end = front_ends_.emplace_back();
  front_end.cache = cache::MakeLeaseCache(
      options_.cache,
      [this, &front_end](std::unique_ptr<pb::SegmentRequest> request, SegmentCallback done) {
        const pb::Operation& first = request->operations(0);
        if (first.has_change_leases()) front_end.changes.push_back(*request);
        if (!first.has_change_leases() && !first.has_watch_leases()) ++front_end.calls;
        messages_.push_back({&front_end, std::move(request), std::move(done)});
      },
      &clock_, &random_);
  return front_end;
}

void LeaseWorld::Deliver(Message message) {
  const SharedRequest request = message.request;
  FrontEnd* const from = message.from;
  if (from != nullptr && from->loses && from->loses(*request))
    return message.done(absl::UnavailableError("lost"));
  Replica* const to = request->has_leased_read() && follower != nullptr ? follower : leader;
  to->group->Execute(request, request->ByteSizeLong(),
                     [this, message = std::move(message)](WorldResponse response) mutable {
                       if (!response.ok()) return messages_.push_back(std::move(message));
                       if (message.from == nullptr || !message.from->delays_changes ||
                           !message.request->operations(0).has_change_leases()) {
                         return message.done(std::move(response));
                       }
                       message.from->delayed.push_back(
                           [done = std::move(message.done), late = std::move(response)]() mutable {
                             done(std::move(late));
                           });
                     });
}

void LeaseWorld::Settle() {
  do {
    for (Message& message : std::exchange(messages_, {})) Deliver(std::move(message));
    do {
      for (Replica& replica : replicas_) replica.node.Commit();
    } while (workers_.RunOne());
  } while (!messages_.empty());
}

void LeaseWorld::AdvanceMs(int64_t ms) {
  for (; ms > 0; ms -= kWorldStepMs) {
    clock_.AdvanceMs(kWorldStepMs);
    leader->group->Tend();
    for (FrontEnd& front_end : front_ends_) {
      if (front_end.cache != nullptr) front_end.cache->Tend();
    }
    Settle();
  }
}

// Without a tick in between, so nothing counts as idle or silent.
void LeaseWorld::SkipDays(int days) { leader->node.voters_ahead_ms += int64_t{days} * 86'400'000; }

pb::SegmentResponse LeaseWorld::Run(FrontEnd* via, pb::SegmentRequest request,
                                    cache::LeaseCache::Caller caller) {
  const auto answer = std::make_shared<std::optional<WorldResponse>>();
  SegmentCallback done = [answer](WorldResponse response) { answer->emplace(std::move(response)); };
  auto owned = std::make_unique<pb::SegmentRequest>(std::move(request));
  if (via != nullptr) {
    via->cache->Execute(std::move(owned), caller, std::move(done));
  } else {
    messages_.push_back({nullptr, std::move(owned), std::move(done)});
  }
  Settle();
  for (int step = 0; step < 400 && !answer->has_value(); ++step) AdvanceMs(kWorldStepMs);
  REQUIRE(answer->has_value());
  if ((*answer)->ok()) return *(*answer)->value();
  pb::SegmentResponse failed;
  failed.add_results()->set_error(pb::FS_DELAY);
  return failed;
}

pb::OperationResult LeaseWorld::Job(const Operations& operations) {
  return *Run(nullptr, SegmentOf(operations)).results().rbegin();
}

pb::OperationResult LeaseWorld::MustRun(const Operations& operations) {
  pb::OperationResult result = Job(operations);
  REQUIRE(pb::FsError_Name(result.error()) == "FS_OK");
  return result;
}

pb::FileRef LeaseWorld::MakeFile(const std::string& name, const std::string& bytes, uint32_t mode) {
  pb::Operation create;
  create.mutable_create()->set_type(pb::REGULAR);
  create.mutable_create()->set_allow_regular(true);
  create.mutable_create()->set_name(name);
  return MustRun({PutRoot(), create, Write({}, bytes), ChangeMode(mode), GetFile()}).file();
}

size_t LeaseWorld::CountRows(KeyTag tag, FileSystemId fs) {
  return KeysUnder(Transaction(leader->group->Snapshot()), keys::Prefix(fs, tag)).size();
}

void LeaseWorld::RequireCleanStore() {
  const CheckReport report = CheckStore(*leader->group->Snapshot());
  INFO(absl::StrJoin(report.problems, "\n"));
  REQUIRE(report.Clean());
}

LeaseClient::LeaseClient(LeaseWorld* world, LeaseWorld::FrontEnd* front_end,
                         const std::string& name, const std::string& implementation, bool is_tunnel)
    : via(front_end), world_(*world) {
  pb::Operation exchange = ExchangeId(name, 1);
  exchange.mutable_exchange_id()->set_implementation(implementation);
  if (is_tunnel) exchange.mutable_exchange_id()->set_tunnel_client(0);
  const pb::ExchangeIdResult made = world_.MustRun({exchange}).exchange_id();
  id_ = made.client_id();
  create_sequence_ = made.sequence_id();
  session_ = world_.MustRun({CreateSession(id_, create_sequence_++)}).create_session().session_id();
  if (!implementation.empty()) REQUIRE(CompleteReclaim() == pb::FS_OK);
}

pb::OperationResult LeaseClient::Again(const Operations& operations) {
  --sequence_;
  return Last(operations);
}

bool LeaseClient::IsInDoubt() {
  pb::Operation ask;
  ask.mutable_get_session()->set_session_id(session_);
  return world_.MustRun({ask}).session().is_in_doubt();
}

void LeaseClient::BeginReclaim() {
  REQUIRE(world_.Job({CreateSession(id_, create_sequence_)}).error() == pb::FS_STALE_CLIENTID);
  const auto made = world_.MustRun({CreateSession(id_, create_sequence_++)}).create_session();
  REQUIRE(made.is_in_doubt());
  session_ = made.session_id();
  sequence_ = 0;
}

pb::FsError LeaseClient::CompleteReclaim() {
  pb::Operation complete;
  complete.mutable_reclaim_complete();
  return Last({complete}).error();
}

pb::SegmentResponse LeaseClient::Run(const Operations& operations) {
  pb::SegmentRequest request = SegmentOf(operations);
  *request.mutable_credentials() = credentials;
  request.mutable_slot()->set_session_id(session_);
  request.mutable_slot()->set_sequence_id(++sequence_);
  request.set_first_operation_index(1);
  return world_.Run(via, std::move(request), caller);
}

pb::OperationResult LeaseClient::Last(const Operations& operations) {
  return *Run(operations).results().rbegin();
}

bool LeaseClient::Hits(const Operations& operations) {
  const int calls = via->calls;
  Run(operations);
  return via->calls == calls;
}

void LeaseClient::Warm(const Operations& operations) {
  for (int tries = 0; !Hits(operations); ++tries) {
    REQUIRE(tries < 400);
    world_.AdvanceMs(250);
  }
}

void LeaseClient::WarmOpens(const std::string& name) {
  for (int tries = 0;; ++tries) {
    REQUIRE(tries < 400);
    const int calls = via->calls;
    const pb::SegmentResponse opened = Run({PutRoot(), Open(name, 1, "o")});
    const pb::Registers& after = opened.registers();
    REQUIRE(Last({PutFile(after.current()), Close(after.current_stateid())}).error() == pb::FS_OK);
    if (via->calls == calls) return;
    world_.AdvanceMs(250);
  }
}

pb::SegmentResponse LeaseClient::Checked(const Operations& operations) {
  pb::SegmentResponse answer = Run(operations);
  answer.clear_leased_read();
  LeaseWorld::FrontEnd* const own = std::exchange(via, nullptr);
  CHECK(answer.DebugString() == Run(operations).DebugString());
  via = own;
  return answer;
}

pb::Stateid LeaseClient::MustOpen(const std::string& name, uint32_t access,
                                  const std::string& owner) {
  const pb::OperationResult opened = Last({PutRoot(), Open(name, access, owner)});
  REQUIRE(pb::FsError_Name(opened.error()) == "FS_OK");
  return opened.open().stateid();
}

pb::Operation ReclaimOpen(const std::string& owner, uint32_t access) {
  pb::Operation operation = Open("", access, owner);
  operation.mutable_open()->set_claim(pb::Open::CURRENT_FILE);
  operation.mutable_open()->set_reclaim(true);
  return operation;
}

pb::Operation AttributesOfCurrent() {
  pb::Operation operation;
  operation.mutable_get_attr();
  return operation;
}

pb::Operation ChangeMode(uint32_t mode) {
  pb::Operation operation;
  operation.mutable_set_attr()->mutable_change()->set_mode(mode);
  return operation;
}

std::string BytesOf(const pb::OperationResult& result) {
  if (result.error() != pb::FS_OK) return pb::FsError_Name(result.error());
  std::string bytes;
  for (const auto& piece : result.read_plan().pieces()) bytes += piece.inline_data();
  return bytes;
}

}  // namespace openefs::metadata::testing
