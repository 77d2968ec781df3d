#include "tests/migration/world.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/blob_ids.h"
#include "common/check.h"
#include "metadata/ops/operation.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::migration {
namespace {

namespace keys = metadata::keys;
using metadata::KeyTag;

// By these a group tells a client that it has lost from one that it never had. It knows only the
// clients that it made itself.
std::string Comparable(pb::SegmentResponse response) {
  for (pb::OperationResult& result : *response.mutable_results()) {
    if (result.error() == pb::FS_BAD_STATEID || result.error() == pb::FS_STALE_CLIENTID) {
      result.set_error(pb::FS_EXPIRED);
    }
  }
  return response.SerializeAsString();
}

template <typename Record>
Record WithoutLabel(const std::string& value) {
  Record record;
  OPENEFS_CHECK(record.ParseFromString(value));
  record.clear_fs_id();
  return record;
}

// Adds the rows that are a file system's, wherever it is.
void AddRowsOfFileSystems(const Store& store, Rows* rows) {
  for (auto [key, value] : store.All()) {
    switch (metadata::TagOf(key)) {
      case KeyTag::kClientCounter:
      case KeyTag::kStateCounter:
      case KeyTag::kClientCount:
      case KeyTag::kDelegationTotals:
      case KeyTag::kCollectQueue:
      case KeyTag::kMeterMonth:
      case KeyTag::kResidence:
        continue;
      case KeyTag::kClient:
        value = WithoutLabel<pb::ClientRecord>(value).SerializeAsString();
        break;
      case KeyTag::kBlob:
        if (WithoutLabel<pb::BlobRecord>(value).references() == 0) continue;
        value = WithoutLabel<pb::BlobRecord>(value).SerializeAsString();
        break;
      default:
        break;
    }
    rows->emplace(key, value);
  }
}

void Compare(GroupId group, const Rows& has, const Rows& wanted) {
  const auto [mine, twins] = std::mismatch(has.begin(), has.end(), wanted.begin(), wanted.end());
  if (mine == has.end() && twins == wanted.end()) return;
  throw Violation{absl::StrCat(
      "group ", group, " has row ", mine == has.end() ? "" : absl::BytesToHexString(mine->first),
      " where the twins have ", twins == wanted.end() ? "" : absl::BytesToHexString(twins->first))};
}

bool IsOfMigration(const pb::SegmentRequest& request) {
  const pb::Operation& first = request.operations(0);
  return first.has_begin_migration() || first.has_advance_migration() ||
         first.has_set_residence() || first.has_send_rows() || first.has_take_rows() ||
         first.has_drop_rows();
}

// Those that leave a trace in a file system's rows.
bool IsForTwins(const pb::Operation& operation) {
  return operation.has_purge_orphans() || operation.has_expire_client() ||
         operation.has_record_io();
}

}  // namespace

pb::SegmentRequest SegmentOf(std::vector<pb::Operation> operations) {
  pb::SegmentRequest request;
  for (pb::Operation& operation : operations) *request.add_operations() = std::move(operation);
  return request;
}

World::World(uint64_t seed) : random_(seed) {
  pb::Operation format;
  format.mutable_format_cluster()->set_cluster_id(std::string(16, 'c'));
  format.mutable_format_cluster()->mutable_secrets()->set_handle_key(std::string(16, 'k'));
  format.mutable_format_cluster()->mutable_secrets()->set_write_verifier(std::string(8, 'v'));
  format.mutable_format_cluster()->mutable_secrets()->set_server_owner("owner");
  stores_[kSystemGroup];
  OPENEFS_CHECK(Run(kSystemGroup, format).error() == pb::FS_OK);
  for (const GroupId group : kGroups) {
    stores_[group];
    pb::Operation put;
    put.mutable_put_metadata_group()->mutable_group()->set_id(group);
    put.mutable_put_metadata_group()->mutable_group()->add_nodes(1);
    put.mutable_put_metadata_group()->mutable_group()->set_replicas(3);
    put.mutable_put_metadata_group()->mutable_group()->set_ready(true);
    OPENEFS_CHECK(!IsPlacedGroup(group) || Run(kSystemGroup, put).error() == pb::FS_OK);
  }
}

FileSystemId World::MakeFileSystem() {
  pb::Operation create;
  create.mutable_create_file_system()->set_name(absl::StrCat("fs-", file_systems_.size()));
  create.mutable_create_file_system()->add_groups(kFirstNamespaceGroup);
  const FileSystemId fs = Run(kSystemGroup, create).file_system().fs_id();
  twins_[fs];
  std::vector<pb::Operation> format(3);
  format[0].mutable_format_file_system()->set_fs_id(fs);
  format[1].mutable_put_root()->set_fs_id(fs);
  format[2].mutable_set_attr()->mutable_change()->set_mode(0777);
  (void)Execute(kFirstNamespaceGroup, fs, SegmentOf(format));
  file_systems_.push_back(fs);
  return fs;
}

pb::SegmentResponse World::Execute(GroupId group, FileSystemId fs,
                                   const pb::SegmentRequest& request) {
  Inputs inputs{group, now_ms() + static_cast<uint64_t>(ahead_ms[group]), random_(), lapsed};
  if (IsOfMigration(request)) inputs.entry_rows = batch_entry_rows;
  if (rules.contains(group)) inputs.rules = rules.at(group);
  if (fs != 0) return ExecuteBoth(inputs, fs, request);
  if (IsForTwins(request.operations(0))) {
    for (const FileSystemId each : file_systems_) {
      if (Serves(group, each)) (void)twin(each).Execute(inputs, request);
    }
  }
  return store(group).Execute(inputs, request);
}

// The twin makes ids by the counters of the group that it stands for at the moment.
pb::SegmentResponse World::ExecuteBoth(const Inputs& inputs, FileSystemId fs,
                                       const pb::SegmentRequest& request) {
  Store& real = store(inputs.group);
  for (const std::string& counter : {keys::ClientCounter(), keys::StateCounter()}) {
    twin(fs).Set(counter, real.Get(counter));
  }
  const pb::SegmentResponse response = real.Execute(inputs, request);
  if (response.results(0).error() == pb::FS_MOVED) return response;
  const pb::SegmentResponse wanted = twin(fs).Execute(inputs, request);
  if (Comparable(response) == Comparable(wanted)) return response;
  throw Violation{absl::StrCat("group ", inputs.group, " answers ", response.ShortDebugString(),
                               " and the twin ", wanted.ShortDebugString(), " to ",
                               request.ShortDebugString())};
}

pb::OperationResult World::Run(GroupId group, const pb::Operation& operation) {
  return Execute(group, 0, SegmentOf({operation})).results(0);
}

pb::ClusterState World::State() {
  pb::Operation get;
  get.mutable_get_cluster_state();
  return Run(kSystemGroup, get).cluster_state();
}

pb::FileSystem World::RecordOf(FileSystemId fs) {
  pb::FileSystem record;
  OPENEFS_CHECK(record.ParseFromString(store(kSystemGroup).Get(keys::FileSystem(fs)).value()));
  return record;
}

bool World::Serves(GroupId group, FileSystemId fs) {
  pb::Operation root;
  root.mutable_put_root()->set_fs_id(fs);
  return Run(group, root).error() == pb::FS_OK;
}

GroupId World::ServerOf(FileSystemId fs) {
  GroupId server = 0;
  for (const GroupId group : kGroups) {
    if (!Serves(group, fs)) continue;
    if (server != 0)
      throw Violation{absl::StrCat("groups ", server, " and ", group, " both serve")};
    server = group;
  }
  return server;
}

std::set<BlobId> World::UsedBlobs() const {
  std::set<BlobId> used;
  for (const auto& [fs, twin] : twins_) {
    for (const auto& [key, value] : twin.Under(keys::Prefix(fs, KeyTag::kExtent))) {
      pb::ExtentRecord extent;
      OPENEFS_CHECK(extent.ParseFromString(value));
      if (extent.has_blob()) used.insert(FromProto(extent.blob().id()));
    }
  }
  return used;
}

void World::CheckStores() {
  const std::set<BlobId> used = UsedBlobs();
  const std::string queue = keys::Prefix(keys::kClusterWide, KeyTag::kCollectQueue);
  for (const GroupId group : kGroups) {
    for (const auto& [key, value] : store(group).Under(queue)) {
      if (!used.contains(metadata::KeyReader(key.substr(queue.size() + 8)).Blob())) continue;
      throw Violation{absl::StrCat("group ", group, " collects a blob that is in use")};
    }
    const std::string problem = store(group).FirstProblem();
    if (!problem.empty()) throw Violation{absl::StrCat("fsck of group ", group, ": ", problem)};
  }
}

void World::CheckRows() {
  std::map<GroupId, Rows> wanted;
  for (const FileSystemId fs : file_systems_) {
    const GroupId group = RecordOf(fs).groups(0);
    if (ServerOf(fs) != group) throw Violation{"a file system is not served where the map says"};
    AddRowsOfFileSystems(twin(fs), &wanted[group]);
  }
  for (const GroupId group : kGroups) {
    Rows has;
    AddRowsOfFileSystems(store(group), &has);
    Compare(group, has, wanted[group]);
  }
}

void Wire::Execute(std::unique_ptr<pb::SegmentRequest> request, metadata::SegmentCallback done) {
  if (!before(*request)) return done(absl::UnavailableError("the request is lost"));
  auto response =
      std::make_unique<pb::SegmentResponse>(world_.Execute(request->group(), 0, *request));
  if (!after(*response)) return done(absl::UnavailableError("the answer is lost"));
  done(std::move(response));
}

}  // namespace openefs::migration
