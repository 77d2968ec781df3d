#include "control/health/status/record_check.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/core/resources/security_groups.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

using Records = std::map<std::string, std::string>;

constexpr uint32_t kPage = 1'000;
// What is wrong in each of so many readings was not just being changed.
constexpr int kReadings = 4;

// Records that follow from others.
constexpr const char* kDerived[] = {"creation-token/",    "client-token/", "mount-target-of/",
                                    "access-point-of/",   "address/",      "security-group-name/",
                                    "file-system-count/", "kms-key-of/"};

class Checker {
 public:
  explicit Checker(const Records& records) : records_(records) {}

  std::vector<std::string> Run() {
    Each<pb::EfsMountTarget>(efs_keys::AllMountTargets(), [this](const auto& key, const auto& one) {
      TakeMountTarget(key, one);
    });
    Each<pb::EfsAccessPoint>(
        "access-point/", [this](const auto& key, const auto& one) { TakeAccessPoint(key, one); });
    Each<pb::EfsFileSystem>(efs_keys::AllFileSystems(),
                            [this](const auto& key, const auto& one) { TakeFileSystem(key, one); });
    Each<pb::EfsSecurityGroup>(
        efs_keys::AllSecurityGroups(), [this](const auto&, const pb::EfsSecurityGroup& group) {
          if (group.id() == DefaultSecurityGroupId(group.account())) return;
          expected_[efs_keys::SecurityGroupName(group.account(), group.name())] = group.id();
        });
    CheckMasterKeys();
    for (const auto& [account, count] : file_systems_) {
      expected_[efs_keys::FileSystemCount(account)] = absl::StrCat(count);
    }
    CheckResting();
    CompareDerived();
    return std::move(problems_);
  }

 private:
  template <typename Take>
  void EachRecord(const std::string& prefix, const Take& take) {
    for (auto it = records_.lower_bound(prefix);
         it != records_.end() && absl::StartsWith(it->first, prefix); ++it) {
      take(it->first, it->second);
    }
  }

  template <typename Message, typename Take>
  void Each(const std::string& prefix, const Take& take) {
    EachRecord(prefix, [&](const std::string& key, const std::string& value) {
      Message message;
      if (message.ParseFromString(value)) {
        take(key, message);
      } else {
        problems_.push_back(key + " does not parse");
      }
    });
  }

  void TakeMountTarget(const std::string& key, const pb::EfsMountTarget& one) {
    ++mount_targets_[one.file_system()];
    if (!one.access_point().empty()) ++mount_targets_[one.access_point()];
    expected_[efs_keys::MountTargetIn(one.file_system(), one.access_point(), one.zone())] = key;
    std::string resting;  // one is enough
    for (const std::string& address : metadata::AddressesOf(one)) {
      expected_[efs_keys::Address(address)] = key;
      if (!records_.contains(resting)) resting = efs_keys::RestingAddress(address);
    }
    Require(key, efs_keys::FileSystem(one.account(), one.file_system()));
    if (one.address_rests()) Require(key, resting);
  }

  void TakeAccessPoint(const std::string& key, const pb::EfsAccessPoint& one) {
    ++access_points_[one.file_system()];
    expected_[efs_keys::AccessPointOf(one.file_system(), one.id())] = key;
    expected_[efs_keys::ClientToken(one.account(), one.client_token())] = one.id();
    Require(key, efs_keys::FileSystem(one.account(), one.file_system()));
    CompareCount(key, "mount targets", one.mount_targets(), mount_targets_[one.id()]);
  }

  void TakeFileSystem(const std::string& key, const pb::EfsFileSystem& one) {
    ++file_systems_[one.account()];
    expected_[efs_keys::CreationToken(one.account(), one.creation_token())] = one.id();
    CompareCount(key, "mount targets", one.mount_targets(), mount_targets_[one.id()]);
    // Those of one that is being deleted go without being counted.
    if (one.state() == pb::EFS_DELETING) return;
    CompareCount(key, "access points", one.access_points(), access_points_[one.id()]);
  }

  void CheckMasterKeys() {
    std::map<std::string, uint64_t> aliases;  // by record of their key
    EachRecord("kms-alias/", [&](const std::string& alias, const std::string& id) {
      const std::string key = efs_keys::KmsKey(id);
      Require(alias, key);
      ++aliases[key];
    });
    Each<pb::KmsKey>(efs_keys::KmsKeys(), [&](const auto& key, const pb::KmsKey& one) {
      expected_[efs_keys::KmsKeyOf(one.account(), one.id())] = key;
      CompareCount(key, "aliases", one.aliases(), aliases[key]);
    });
  }

  // An address that rests keeps its record, which names the mount target that has gone.
  void CheckResting() {
    const std::string prefix = efs_keys::RestingAddresses();
    EachRecord(prefix, [&](const std::string& key, const std::string& mount_target) {
      expected_.try_emplace(efs_keys::Address(key.substr(prefix.size())), mount_target);
    });
  }

  void CompareDerived() {
    for (const auto& [key, value] : expected_) {
      const auto found = records_.find(key);
      if (found == records_.end()) {
        problems_.push_back(absl::StrCat(key, " is missing; it should say ", value));
      } else if (found->second != value) {
        problems_.push_back(absl::StrCat(key, " says ", found->second, " instead of ", value));
      }
    }
    for (const char* prefix : kDerived) {
      EachRecord(prefix, [&](const std::string& key, const std::string& value) {
        if (expected_.contains(key)) return;
        problems_.push_back(absl::StrCat(key, " is left over: ", value));
      });
    }
  }

  void Require(const std::string& key, const std::string& needed) {
    if (!records_.contains(needed)) problems_.push_back(absl::StrCat(key, " lacks ", needed));
  }
  void CompareCount(const std::string& key, const char* what, uint64_t said, uint64_t are) {
    if (said == are) return;
    problems_.push_back(absl::StrCat(key, " counts ", said, " ", what, "; there are ", are));
  }

  const Records& records_;
  Records expected_;
  // By id of the file system or access point, or by account.
  std::map<std::string, uint64_t> mount_targets_;
  std::map<std::string, uint64_t> access_points_;
  std::map<std::string, uint64_t> file_systems_;
  std::vector<std::string> problems_;
};

absl::StatusOr<Records> ReadAll(metadata::RecordStore& store) {
  Records all;
  std::string after;
  while (true) {
    auto page = store.List("", after, kPage);
    if (!page.ok()) return page.status();
    for (metadata::Record& record : page->records) {
      after = record.key;
      all[std::move(record.key)] = std::move(record.value);
    }
    if (page->end || page->records.empty()) return all;
  }
}

}  // namespace

std::vector<std::string> FindDisagreements(const Records& records) {
  return Checker(records).Run();
}

absl::StatusOr<RecordCheck> CheckRecords(metadata::RecordStore& store) {
  RecordCheck check;
  for (int reading = 0; reading < kReadings; ++reading) {
    const absl::StatusOr<Records> records = ReadAll(store);
    if (!records.ok()) return records.status();
    check.records = records->size();
    std::vector<std::string> found = FindDisagreements(*records);
    std::sort(found.begin(), found.end());
    std::vector<std::string> still;
    std::set_intersection(found.begin(), found.end(), check.problems.begin(), check.problems.end(),
                          std::back_inserter(still));
    check.problems = reading == 0 ? std::move(found) : std::move(still);
    if (check.problems.empty()) break;
  }
  return check;
}

}  // namespace openefs::control
