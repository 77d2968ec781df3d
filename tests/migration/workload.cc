#include "tests/migration/workload.h"

#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/blob_ids.h"
#include "common/limits.h"
#include "metadata/contract/merge_key.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::migration {
namespace {

namespace keys = metadata::keys;
namespace ops = metadata::testing;
using metadata::KeyTag;

constexpr size_t kKeptCopies = 16;

template <typename Items>
const auto& AnyOf(World& world, const Items& items) {
  return *std::next(items.begin(), static_cast<ptrdiff_t>(world.Below(items.size())));
}

}  // namespace

Workload::Workload(World* world, FileSystemId fs) : world_(*world), fs_(fs) {
  for (int i = 0; i < 4; ++i) {
    clients_.push_back(
        {.name = absl::StrCat(fs, "-", i), .minor_zero = i == 0, .older_than_migrations = i == 1});
  }
}

void Workload::Step() {
  const uint64_t what = world_.Below(10);
  if (what == 0) return SendCopy();
  if (what == 1) return Tend();
  Act(clients_[world_.Below(clients_.size())]);
}

GroupId Workload::Route() {
  const GroupId named = world_.RecordOf(fs_).groups(0);
  routes_.insert(named);
  return world_.Chance(0.8) ? named : AnyOf(world_, routes_);
}

void Workload::Act(Client& client) {
  if (client.waiting.has_value()) return Send(client, *std::exchange(client.waiting, {}));
  if (!world_.twin(fs_).Get(keys::Client(client.id)) || world_.Chance(0.01)) return Mount(client);
  const bool on_names = client.opens.empty() || world_.Chance(0.4);
  Send(client, Request(client, on_names ? OnNames(client) : OnOpenFile(client)));
}

// A client that is older than migrations keeps a file open, by which it is known.
void Workload::Mount(Client& client) {
  const GroupId group = world_.ServerOf(fs_);
  if (group == 0) return;
  const auto run = [&](const pb::Operation& operation) {
    pb::SegmentRequest request = SegmentOf({operation});
    if (!client.older_than_migrations) request.set_fs_id(fs_);
    return world_.Execute(group, fs_, request).results(0);
  };
  const uint64_t verifier = world_.Below(UINT64_MAX);
  client = {client.name, client.minor_zero, client.older_than_migrations};
  if (client.minor_zero) {
    client.session = metadata::EncodeU64(fs_) + metadata::EncodeU64(0);
    client.sequence = static_cast<uint32_t>(verifier);
    pb::Operation set;
    set.mutable_set_client_id()->set_owner_id(client.name);
    set.mutable_set_client_id()->set_verifier(verifier);
    set.mutable_set_client_id()->set_address(client.session);
    const pb::ExchangeIdResult made = run(set).exchange_id();
    pb::Operation confirm;
    confirm.mutable_confirm_client_id()->set_client_id(client.id = made.client_id());
    confirm.mutable_confirm_client_id()->set_verifier(made.verifier());
    return (void)run(confirm);
  }
  client.id = run(ops::ExchangeId(client.name, verifier)).exchange_id().client_id();
  client.session = run(ops::CreateSession(client.id, 1)).create_session().session_id();
  if (client.older_than_migrations) {
    const pb::Operation keep = ops::Open("kept", 1, "keeper", pb::Open::UNCHECKED);
    (void)world_.Execute(group, fs_, Request(client, {Root(), keep}));
  } else if (world_.Chance(0.3)) {
    (void)run(ops::ExchangeId(client.name, verifier + 1));  // and never confirms it
  }
}

pb::SegmentRequest Workload::Request(Client& client, std::vector<pb::Operation> operations) {
  pb::SegmentRequest request = SegmentOf(std::move(operations));
  request.set_fs_id(fs_);
  request.mutable_slot()->set_session_id(client.session);
  request.mutable_slot()->set_sequence_id(++client.sequence);
  request.mutable_slot()->set_slot(client.sequence % (client.minor_zero ? kReplaySlots : 3));
  if (client.minor_zero) request.mutable_slot()->set_checksum(1);
  return request;
}

void Workload::Send(Client& client, pb::SegmentRequest request) {
  // A client of NFSv4.0 that is gone would have its error stored, and that differs by group.
  if (client.minor_zero && !world_.twin(fs_).Get(keys::Client(client.id))) return;
  const pb::SegmentResponse response = world_.Execute(Route(), fs_, request);
  if (response.results(0).error() == pb::FS_MOVED) {
    ++waits_;
    client.waiting = std::move(request);
    return;
  }
  Learn(client, request, response);
  if (sent_.size() == kKeptCopies) sent_.erase(sent_.begin());
  sent_.push_back(std::move(request));
}

void Workload::Learn(Client& client, const pb::SegmentRequest& request,
                     const pb::SegmentResponse& response) {
  const pb::OperationResult& last = *response.results().rbegin();
  const pb::Operation& asked = request.operations(response.results_size() - 1);
  const pb::FileRef& file = response.registers().current();
  if (last.error() != pb::FS_OK || !(asked.has_open() || asked.has_open_confirm())) return;
  if (last.open().confirm()) {
    std::vector<pb::Operation> confirm = {ops::PutFile(file), {}};
    *confirm[1].mutable_open_confirm()->mutable_stateid() = last.open().stateid();
    confirm[1].mutable_sequence()->set_seqid(++client.owner_seqid);
    client.waiting = Request(client, std::move(confirm));
    return;
  }
  std::erase_if(client.opens, [&](const Held& open) { return open.file.inode() == file.inode(); });
  client.opens.push_back({file, asked.has_open() ? last.open().stateid() : last.stateid()});
  if (last.open().has_delegation()) client.delegations.push_back({file, last.open().delegation()});
}

pb::Operation Workload::Root() const {
  pb::Operation root;
  root.mutable_put_root()->set_fs_id(fs_);
  return root;
}

pb::Operation Workload::OpenBy(Client& client, const std::string& name) {
  const bool reads = world_.Chance(0.4);
  pb::Operation open = ops::Open(name, reads ? 1 : 3, "o", pb::Open::UNCHECKED, world_.Chance(0.1));
  if (client.minor_zero) {
    open.mutable_open()->mutable_owner()->set_client_id(client.id);
    open.mutable_sequence()->set_seqid(++client.owner_seqid);
  } else if (reads) {
    open.mutable_open()->set_delegate_for_ms(60'000);
    open.mutable_open()->set_wants_delegation(true);
  }
  return open;
}

std::vector<pb::Operation> Workload::OnNames(Client& client) {
  pb::Operation operation;
  pb::Operation save;
  save.mutable_save_file();
  switch (world_.Below(10)) {
    case 0:
    case 1:
      return {Root(), ops::Remove(Name())};
    case 2:
      operation.mutable_rename()->set_old_name(Name());
      operation.mutable_rename()->set_new_name(Name());
      return {Root(), save, operation};
    case 3:
      operation.mutable_link()->set_new_name(Name());
      return {Root(), ops::Lookup(Name()), save, Root(), operation};
    case 4:
      operation.mutable_create()->set_type(pb::DIRECTORY);
      operation.mutable_create()->set_name("d" + Name());
      return {Root(), operation};
    case 5:
      operation.mutable_read_dir()->set_max_entries(100);
      operation.mutable_read_dir()->set_max_bytes(65'536);
      operation.mutable_read_dir()->set_want_attributes(true);
      operation.mutable_read_dir()->set_want_usage(true);
      return {Root(), operation};
    default:
      return {Root(), OpenBy(client, Name())};
  }
}

std::vector<pb::Operation> Workload::OnOpenFile(Client& client) {
  const auto place =
      client.opens.begin() + static_cast<ptrdiff_t>(world_.Below(client.opens.size()));
  const auto [file, stateid] = *place;
  const uint64_t what = world_.Below(12);
  pb::Operation operation;
  if (what == 0) {
    operation = ops::Close(stateid);
    if (client.minor_zero) operation.mutable_sequence()->set_seqid(++client.owner_seqid);
    client.opens.erase(place);
  } else if (what == 1 && !client.delegations.empty()) {
    const Held delegation = client.delegations.back();
    client.delegations.pop_back();
    *operation.mutable_deleg_return()->mutable_stateid() = delegation.stateid;
    return {ops::PutFile(delegation.file), operation};
  } else if (what == 2 && !client.minor_zero) {
    operation = ops::LockNew(stateid, Name(), world_.Chance(0.5), world_.Below(50), 10);
  } else if (what == 3) {
    *operation.mutable_set_attr()->mutable_stateid() = stateid;
    operation.mutable_set_attr()->mutable_change()->set_size(world_.Below(100'000));
  } else if (what == 4) {
    *operation.mutable_read_plan()->mutable_stateid() = stateid;
    operation.mutable_read_plan()->set_count(200'000);
  } else {
    operation = Write(stateid);
  }
  return {ops::PutFile(file), operation};
}

pb::NewBlob Workload::NewBlob(uint32_t length) {
  pb::NewBlob blob;
  *blob.mutable_id() = ToProto(BlobId::Make(1, world_.now_ms(), world_.Below(UINT64_MAX)));
  blob.set_length(length);
  blob.set_missing_mask(world_.Chance(0.3) ? 1 : 0);
  return blob;
}

pb::Operation Workload::Write(const pb::Stateid& stateid) {
  pb::Operation operation;
  pb::WriteCommit* write = operation.mutable_write_commit();
  *write->mutable_stateid() = stateid;
  write->set_offset(world_.Below(100'000));
  if (world_.Chance(0.5)) {
    write->set_length(20'000 + static_cast<uint32_t>(world_.Below(30'000)));
    *write->mutable_blob() = NewBlob(write->length());
  } else {
    write->set_length(1 + static_cast<uint32_t>(world_.Below(40)));
    write->set_inline_data(std::string(write->length(), static_cast<char>('a' + world_.Below(26))));
  }
  return operation;
}

// A retry, or a copy that some front-end is late with. NFSv4.0 keeps results only while a client
// of the address is there.
void Workload::SendCopy() {
  if (sent_.empty()) return;
  const pb::SegmentRequest& copy = AnyOf(world_, sent_);
  const pb::SlotRef& slot = copy.slot();
  if (slot.checksum() != 0 && !world_.twin(fs_).Get(keys::Replay(slot.session_id(), slot.slot()))) {
    return;
  }
  (void)world_.Execute(Route(), fs_, copy);
}

// Background work goes to any group, whatever that has of the file system.
void Workload::Tend() {
  const GroupId group = AnyOf(world_, std::vector(std::begin(kGroups), std::end(kGroups)));
  const uint64_t client = AnyOf(world_, clients_).id;
  pb::Operation operation;
  switch (world_.Below(8)) {
    case 0:
      operation.mutable_purge_orphans()->set_max_extents(1'000);
      break;
    case 1:
      operation.mutable_expire_client()->set_client_id(client);
      break;
    case 2:
      operation.mutable_record_io()->add_reports()->set_fs_id(fs_);
      break;
    case 3:
      operation.mutable_get_session()->set_session_id(AnyOf(world_, clients_).session);
      break;
    case 4:
      operation.mutable_list_recalls();
      break;
    case 5:
      world_.lapsed = {client};
      return;
    case 6:
      return Repair(group);
    default:
      return Merge(group);
  }
  (void)world_.Run(group, operation);
}

// The commit goes out again later, like any other request.
void Workload::Merge(GroupId group) {
  pb::Operation list;
  list.mutable_list_merges();
  const pb::MergesResult listed = world_.Run(group, list).merges();
  for (const auto& merge : listed.merges()) {
    if (*metadata::FileSystemOfMerge(merge.key()) == fs_ && world_.ServerOf(fs_) != group) {
      throw Violation{"a group merges files that it does not serve"};
    }
  }
  const Rows inodes = world_.twin(fs_).Under(keys::Prefix(fs_, KeyTag::kInode));
  const auto& [key, value] = AnyOf(world_, inodes);
  pb::InodeRecord inode;
  if (!inode.ParseFromString(value) || inode.size() < 20'000 || inode.type() != pb::REGULAR) return;
  pb::Operation commit;
  commit.mutable_commit_merge()->set_key(
      keys::Merge(fs_, metadata::DecodeU64(key.substr(metadata::kKeyPrefixBytes))));
  commit.mutable_commit_merge()->set_old_data(true);
  commit.mutable_commit_merge()->set_data_generation(inode.data_generation());
  *commit.mutable_commit_merge()->mutable_blob() = NewBlob(20'000);
  sent_.push_back(SegmentOf({commit}));
  (void)world_.Execute(Route(), fs_, sent_.back());
  if (sent_.size() > kKeptCopies) sent_.erase(sent_.begin());
}

// A group that does not serve the file system has no say about which fragments are missing.
void Workload::Repair(GroupId group) {
  const Rows blobs = world_.twin(fs_).Under(keys::Prefix(keys::kClusterWide, KeyTag::kBlob));
  if (blobs.empty() || group != world_.ServerOf(fs_)) return;
  const BlobId id =
      metadata::KeyReader(AnyOf(world_, blobs).first.substr(metadata::kKeyPrefixBytes)).Blob();
  pb::Operation operation;
  if (world_.Chance(0.5)) {
    *operation.mutable_queue_repairs()->add_repairs()->mutable_id() = ToProto(id);
    operation.mutable_queue_repairs()->mutable_repairs(0)->set_missing_mask(2);
  } else {
    operation.mutable_finish_repair()->set_key(keys::Repair(id));
    operation.mutable_finish_repair()->set_repaired_mask(1 +
                                                         static_cast<uint32_t>(world_.Below(3)));
  }
  (void)world_.Execute(group, fs_, SegmentOf({operation}));
}

}  // namespace openefs::migration
