#include "metadata/service/operation_rights.h"

#include <catch2/catch.hpp>
#include <string>

#include "proto/bucket_keys.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "proto/enrolment_keys.h"

namespace openefs::metadata {
namespace {

const tls::Identity kDataNode{std::string(16, 'c'), "az-a", Role::kDataNode, 7};

pb::SegmentRequest Registration(NodeId node, const std::string& az) {
  pb::SegmentRequest request;
  pb::DataNode* const registered =
      request.add_operations()->mutable_register_data_node()->mutable_node();
  registered->set_node_id(node);
  registered->set_az(az);
  return request;
}

pb::SegmentRequest Heartbeat(NodeId node) {
  pb::SegmentRequest request;
  request.add_operations()->mutable_data_node_heartbeat()->set_node_id(node);
  return request;
}

const tls::Identity kFrontEnd{std::string(16, 'c'), "az-a", Role::kFrontend};

pb::SegmentRequest Put(const std::string& key) {
  pb::SegmentRequest request;
  request.add_operations()->mutable_change_records()->add_changes()->set_key(key);
  return request;
}

std::string AsFrontEndSees(const std::string& key, const std::string& value) {
  pb::SegmentResponse response;
  pb::RecordsResult::Record* const record =
      response.add_results()->mutable_records()->add_records();
  record->set_key(key);
  record->set_value(value);
  HideSecrets(Role::kFrontend, &response);
  return record->value();
}

}  // namespace

TEST_CASE("a data node speaks for itself and runs nothing else") {
  CHECK(MayRun(kDataNode, Registration(7, "az-a")));
  CHECK(MayRun(kDataNode, Heartbeat(7)));
  CHECK_FALSE(MayRun(kDataNode, Registration(8, "az-a")));
  CHECK_FALSE(MayRun(kDataNode, Registration(7, "az-b")));
  CHECK_FALSE(MayRun(kDataNode, Heartbeat(8)));

  pb::SegmentRequest looks_for_leader;
  looks_for_leader.add_operations()->mutable_renew_leases();
  CHECK(MayRun(kDataNode, looks_for_leader));
  looks_for_leader.mutable_operations(0)->mutable_renew_leases()->add_client_ids(1);
  CHECK_FALSE(MayRun(kDataNode, looks_for_leader));

  pb::SegmentRequest secrets = Heartbeat(7);
  secrets.add_operations()->mutable_read_records();
  CHECK_FALSE(MayRun(kDataNode, secrets));
  pb::SegmentRequest of_a_client = Heartbeat(7);
  of_a_client.mutable_slot();
  CHECK_FALSE(MayRun(kDataNode, of_a_client));
}

TEST_CASE("a data node may leave, but neither take others along nor give files up") {
  pb::SegmentRequest leave;
  pb::DrainDataNode* const drain = leave.add_operations()->mutable_drain_data_node();
  pb::SetNodeStatus* const set = leave.add_operations()->mutable_set_node_status();
  drain->set_node_id(7);
  drain->set_draining(true);
  set->set_node_id(7);
  set->set_status(pb::NODE_GONE);
  set->set_store_id("disk");
  CHECK(MayRun(kDataNode, leave));
  SECTION("another's drain") { drain->set_node_id(8); }
  SECTION("the end of an operator's drain") { drain->set_draining(false); }
  SECTION("another's removal") { set->set_node_id(8); }
  SECTION("another status") { set->set_status(pb::NODE_UP); }
  SECTION("no disk is named") { set->clear_store_id(); }
  SECTION("loss") { set->set_accept_loss(true); }
  CHECK_FALSE(MayRun(kDataNode, leave));
}

TEST_CASE("a data node takes its turn in a restart, and learns no secret by that") {
  pb::SegmentRequest restart = Put(efs_keys::HaltedRestart());
  restart.add_operations()->mutable_get_cluster_state();
  restart.add_operations()->mutable_acquire_job_lease()->set_job(efs_keys::kRestartLease);
  pb::ReadRecords* const read = restart.add_operations()->mutable_read_records();
  read->add_keys(efs_keys::HaltedRestart());
  restart.add_operations()->mutable_read_records()->add_keys(efs_keys::Maintenance());
  CHECK(MayRun(kDataNode, restart));
  CHECK_FALSE(MayRun(kDataNode, Put(efs_keys::Maintenance())));
  CHECK_FALSE(MayRun(kFrontEnd, Put(efs_keys::Maintenance())));
  read->add_keys(efs_keys::KmsKey("1"));
  CHECK_FALSE(MayRun(kDataNode, restart));
  CHECK_FALSE(MayRun(kDataNode, Put(efs_keys::MountTarget("1", "fsmt-1"))));

  pb::SegmentResponse response;
  pb::ClusterState* const state = response.add_results()->mutable_cluster_state();
  state->mutable_secrets()->set_handle_key("key");
  HideSecrets(Role::kFrontend, &response);
  CHECK(state->has_secrets());
  HideSecrets(Role::kDataNode, &response);
  CHECK_FALSE(state->has_secrets());
}

TEST_CASE("a front-end serves files, and cannot make itself an administrator") {
  pb::SegmentRequest files;
  files.add_operations()->mutable_open();
  files.add_operations()->mutable_list_recalls();
  CHECK(MayRun(kFrontEnd, files));
  files.add_operations()->mutable_remove_file_system();
  CHECK_FALSE(MayRun(kFrontEnd, files));
  CHECK_FALSE(MayRun(kFrontEnd, Registration(7, "az-a")));
  pb::SegmentRequest expiry;
  expiry.add_operations()->mutable_expire_client();
  CHECK_FALSE(MayRun(kFrontEnd, expiry));

  pb::SegmentRequest change = Put(efs_keys::MountTarget("1", "fsmt-1"));
  pb::ChangeRecords* const records = change.mutable_operations(0)->mutable_change_records();
  pb::EfsMountTarget target;
  target.set_account("1");
  target.set_id("fsmt-1");
  target.set_state(pb::EFS_AVAILABLE);
  records->mutable_changes(0)->set_value(target.SerializeAsString());
  records->add_conditions()->set_key(records->changes(0).key());
  CHECK_FALSE(MayRun(kFrontEnd, change));  // it would make one
  records->mutable_conditions(0)->set_revision(7);
  CHECK(MayRun(kFrontEnd, change));
  pb::SegmentRequest garbage = change;
  garbage.mutable_operations(0)->mutable_change_records()->mutable_changes(0)->set_value("\xff");
  CHECK_FALSE(MayRun(kFrontEnd, garbage));
  change.mutable_operations(0)->MergeFrom(Put(enrolment_keys::JoinToken("1")).operations(0));
  CHECK_FALSE(MayRun(kFrontEnd, change));
  for (const std::string& key : {efs_keys::AccessKey("AKIA"), efs_keys::KmsKey("1"),
                                 efs_keys::TlsAuthority(), efs_keys::FileSystem("1", "fs-1")}) {
    CHECK_FALSE(MayRun(kFrontEnd, Put(key)));
  }

  pb::SegmentRequest lease;
  lease.add_operations()->mutable_acquire_job_lease()->set_job(efs_keys::kRestartLease);
  CHECK(MayRun(kFrontEnd, lease));
  lease.mutable_operations(0)->mutable_acquire_job_lease()->set_job("repair");
  CHECK_FALSE(MayRun(kFrontEnd, lease));
}

TEST_CASE("a front-end reads no secret in a record") {
  const std::string authority =
      std::string("certificate\n") + efs_keys::kAuthorityKeyBegins + "key";
  CHECK(AsFrontEndSees(efs_keys::TlsAuthority(), authority) == "certificate\n");
  CHECK(AsFrontEndSees(enrolment_keys::RoleAuthority(), authority).empty());
  CHECK(AsFrontEndSees(enrolment_keys::JoinToken("1"), "hash").empty());
  CHECK(AsFrontEndSees(efs_keys::FileSystem("1", "fs-1"), "all of it") == "all of it");

  pb::EfsAccessKey key;
  key.set_user("ann");
  key.set_secret("in clear");
  REQUIRE(
      key.ParseFromString(AsFrontEndSees(efs_keys::AccessKey("AKIA"), key.SerializeAsString())));
  CHECK(key.user() == "ann");
  CHECK(key.secret().size() == 32);
}

TEST_CASE("a front-end reports its use of the bucket, and has no say in what is deleted") {
  CHECK(MayRun(kFrontEnd, Put(bucket_keys::kUse)));
  CHECK_FALSE(MayRun(kFrontEnd, Put(bucket_keys::kSweep)));
  CHECK_FALSE(MayRun(kFrontEnd, Put(bucket_keys::kRecord)));
  CHECK(AsFrontEndSees(bucket_keys::kRecord, "keys").empty());
  pb::SegmentRequest set;
  set.add_operations()->mutable_set_bucket();
  CHECK_FALSE(MayRun(kFrontEnd, set));
}

TEST_CASE("metadata and control nodes run every operation") {
  const pb::SegmentRequest request = Put(enrolment_keys::JoinToken("1"));
  for (const Role role : {Role::kMetadata, Role::kControl}) {
    tls::Identity caller = kDataNode;
    caller.role = role;
    CHECK(MayRun(caller, request));
  }
}

TEST_CASE("a front-end sees a damaged access key as disabled", "[text]") {
  for (const char* record : {"\x1a\x04j\xf6rg", "\x1a\x04j"}) {
    pb::EfsAccessKey key;
    REQUIRE(key.ParseFromString(AsFrontEndSees(efs_keys::AccessKey("AKIA1"), record)));
    CHECK(key.disabled());
    CHECK_FALSE(key.secret().empty());
  }
}

TEST_CASE("a node registers only its own location, and only once", "[hosts]") {
  const auto may_put = [](const std::string& key, uint64_t revision) {
    pb::SegmentRequest request = Put(key);
    auto* condition = request.mutable_operations(0)->mutable_change_records()->add_conditions();
    condition->set_key(key);
    condition->set_revision(revision);
    return MayRun(kDataNode, request);
  };
  const std::string own = enrolment_keys::NodeLocations() + "datanode/7";
  CHECK(may_put(own, 0));
  CHECK_FALSE(may_put(own, 5));
  CHECK_FALSE(MayRun(kDataNode, Put(own)));
  CHECK_FALSE(may_put(enrolment_keys::NodeLocations() + "frontend/7", 0));
  CHECK_FALSE(may_put(enrolment_keys::RevokedNodes(), 0));
}

}  // namespace openefs::metadata
