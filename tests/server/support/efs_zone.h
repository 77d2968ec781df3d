// A zone with front-ends and two file systems, and what users of the API make there.
#pragma once

#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>

#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "tests/common/wait.h"
#include "tests/server/support/local_server.h"

namespace openefs::testing {

inline const std::string kAccount = "123456789012";
inline const std::string kFirst = "127.0.7.1";
inline const std::string kSecond = "127.0.7.2";

struct EfsZone : LocalServer {
  explicit EfsZone(size_t front_ends = 1, int64_t lease_ms = 60'000)
      : LocalServer(front_ends, {"fs-1", "fs-2"}, lease_ms) {
    pb::Operation get;
    get.mutable_get_cluster_state();
    const pb::OperationResult cluster = metadata->RunOne(kSystemGroup, get);
    for (const pb::FileSystem& each : cluster.cluster_state().file_systems()) {
      pb::EfsFileSystem fs;
      fs.set_id(each.name());
      fs.set_fs_id(each.fs_id());
      fs.set_account(kAccount);
      fs.set_state(pb::EFS_AVAILABLE);
      Change(metadata::RecordChange().Put(efs_keys::FileSystem(kAccount, fs.id()),
                                          fs.SerializeAsString()));
    }
  }

  void Change(const metadata::RecordChange& change) {
    const auto changed = metadata::RecordStore(metadata.get()).Change(change);
    REQUIRE(changed.ok());
    REQUIRE(*changed);
  }

  static std::string KeyAt(const std::string& address) {
    return efs_keys::MountTarget(kAccount, "fsmt-" + address);
  }

  void Add(const std::string& file_system, const std::string& address,
           const std::string& zone = "az-a") {
    pb::EfsMountTarget target;
    target.set_id("fsmt-" + address);
    target.set_file_system(file_system);
    target.set_account(kAccount);
    target.set_zone(zone);
    target.set_address(address);
    Change(metadata::RecordChange()
               .Put(KeyAt(address), target.SerializeAsString())
               .Put(efs_keys::Address(address), KeyAt(address)));
  }
  // At its address only this access point is mounted.
  void AddFor(const std::string& access_point, const std::string& address) {
    Add("fs-1", address);
    Edit<pb::EfsMountTarget>(
        KeyAt(address), [&](pb::EfsMountTarget& target) { target.set_access_point(access_point); });
    Await([&] { return IsAvailable(address); });
  }
  void Remove(const std::string& address) {
    Change(metadata::RecordChange().Remove(KeyAt(address)).Remove(efs_keys::Address(address)));
  }

  // Changes what the record of a file system or mount target says.
  template <typename T>
  void Edit(const std::string& key, const std::function<void(T&)>& edit) {
    metadata::RecordStore store(metadata.get());
    const auto record = store.Read(key);
    REQUIRE(record.ok());
    T value;
    REQUIRE(value.ParseFromString(record->value));
    edit(value);
    Change(metadata::RecordChange().Put(key, value.SerializeAsString()));
  }
  void SetPolicy(const std::string& file_system, const std::string& policy) {
    Edit<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, file_system),
                            [&](pb::EfsFileSystem& fs) { fs.set_policy(policy); });
  }

  // As the API server of the region says it, without which there is no TLS.
  void AddNetwork() {
    pb::EfsNetwork network;
    network.set_region("us-east-1");
    Change(metadata::RecordChange().Put(efs_keys::Network(), network.SerializeAsString()));
  }

  pb::EfsAccessKey AddKey(const std::string& user, const std::string& policy = "",
                          bool disabled = false) {
    pb::EfsAccessKey key;
    key.set_id("AKIA" + user);
    key.set_account(kAccount);
    key.set_user(user);
    key.set_secret("secret of " + user);
    key.set_policy(policy);
    key.set_disabled(disabled);
    Change(metadata::RecordChange().Put(efs_keys::AccessKey(key.id()), key.SerializeAsString()));
    return key;
  }

  // `digit`: the last one of its id, which is the answer.
  std::string AddAccessPoint(char digit, const std::string& path, uint32_t uid,
                             std::optional<uint32_t> create_mode) {
    pb::EfsAccessPoint point;
    point.set_id(std::string("fsap-0123456789abcdef") + digit);
    point.set_file_system("fs-1");
    point.set_account(kAccount);
    point.set_state(pb::EFS_AVAILABLE);
    point.set_root_path(path);
    point.mutable_posix_user()->set_uid(uid);
    point.mutable_posix_user()->set_gid(uid + 1);
    if (create_mode) {
      point.mutable_creation_info()->set_owner_uid(uid);
      point.mutable_creation_info()->set_owner_gid(uid + 1);
      point.mutable_creation_info()->set_permissions(*create_mode);
    }
    Change(metadata::RecordChange().Put(efs_keys::AccessPoint(kAccount, point.id()),
                                        point.SerializeAsString()));
    return point.id();
  }

  bool IsAvailable(const std::string& address) {
    pb::EfsMountTarget target;
    const auto record = metadata::RecordStore(metadata.get()).Read(KeyAt(address));
    REQUIRE(record.ok());
    REQUIRE(target.ParseFromString(record->value));
    return target.state() == pb::EFS_AVAILABLE;
  }

  // Two mount targets, each of a file system of its own.
  void AddBoth() {
    Add("fs-1", kFirst);
    Add("fs-2", kSecond);
    Await([&] { return IsAvailable(kFirst) && IsAvailable(kSecond); });
  }
};

}  // namespace openefs::testing
