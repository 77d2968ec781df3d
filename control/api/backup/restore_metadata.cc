#include "control/api/backup/restore_metadata.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/shards.h"
#include "control/api/auth/permission.h"
#include "control/api/backup/errors.h"
#include "control/api/efs/names.h"
#include "control/api/efs/resources.h"
#include "control/cluster/groups/group_choice.h"
#include "control/core/resources/master_keys.h"
#include "control/core/resources/network.h"
#include "metadata/client/source_ports.h"

namespace openefs::control::backup {
namespace {

constexpr const char* kMetadataKeys[] = {
    "file-system-id", "newFileSystem",   "ItemsToRestore",     "CreationToken",        "Encrypted",
    "KmsKeyId",       "PerformanceMode", "singleAzFilesystem", "availabilityZoneName", "Name",
    "MountTargets",   "SourcePorts"};

// Empty: this cluster does not have it, so the account's default key takes its place.
std::string UsableKeyOf(const Call& call, const pb::EfsFileSystem& source) {
  if (source.master_key().empty() || source.kms() != call.services.network.kms) return "";
  if (!source.kms().empty()) return source.master_key();
  const auto key =
      FindMasterKey(call.records, call.services.network, call.caller.account, source.master_key());
  return key && key->state() == pb::KmsKey::ENABLED ? key->id() : "";
}

// Commands find a file system by its name only while no other has it.
std::string NameOfCopy(const Call& call, const pb::RecoveryPoint& point) {
  constexpr size_t kMaxStemBytes = 240;
  const std::string& name = point.source_name();
  if (name.empty()) return name;
  const auto used = efs::FileSystemNames(call);
  if (!used.contains(name) && !efs::FindFileSystem(call, point.source().id())) return name;
  const std::string stem = (name.size() > kMaxStemBytes ? point.source().id() : name) + "-restored";
  std::string candidate = stem;
  for (int number = 2; used.contains(candidate); ++number)
    candidate = absl::StrCat(stem, "-", number);
  return candidate;
}

}  // namespace

RestoreMetadata::RestoreMetadata(const efs::Input& input) {
  for (const auto& [key, value] : input.Map("Metadata"))
    values_[absl::AsciiStrToLower(key)] = value;
}

std::string RestoreMetadata::Get(const char* key, const std::string& otherwise) const {
  const auto found = values_.find(absl::AsciiStrToLower(key));
  return found == values_.end() || found->second.empty() ? otherwise : found->second;
}

bool RestoreMetadata::IsTrue(const char* key) const {
  return absl::EqualsIgnoreCase(Get(key), "true");
}

std::optional<ApiError> RestoreMetadata::Check() const {
  for (const auto& entry : values_) {
    const auto is_key = [&](const char* known) {
      return absl::EqualsIgnoreCase(entry.first, known);
    };
    if (!entry.first.starts_with("aws:") && std::ranges::none_of(kMetadataKeys, is_key)) {
      return InvalidParameter("Metadata has the unknown key '" + entry.first + "'.");
    }
  }
  if (Get("SourcePorts", metadata::kPrivilegedPorts) != metadata::kPrivilegedPorts)
    return InvalidParameter(
        "Metadata.SourcePorts must be privileged. Without it, the source decides.");
  for (const char* flag : {"newFileSystem", "MountTargets", "Encrypted", "singleAzFilesystem"}) {
    if (!IsTrue(flag) && !absl::EqualsIgnoreCase(Get(flag, "false"), "false")) {
      return InvalidParameter(absl::StrCat("Metadata.", flag, " must be true or false."));
    }
  }
  return std::nullopt;
}

std::string RestoreMetadata::FileSystemFor(const Call& call, const pb::RecoveryPoint& point) const {
  const std::string id = efs::IdOf(call, Get("file-system-id", point.source().id()));
  return MayNameResource(id) ? id : "";
}

void RestoreMetadata::AddEncryption(const Call& call, const pb::EfsFileSystem& source,
                                    boost::json::object& request) const {
  // A cluster without a root key does not encrypt by default.
  const bool must_request = !source.master_key().empty() &&
                            (!source.encrypted_by_default() || call.services.root_key == nullptr);
  if (Get("Encrypted").empty() && Get("KmsKeyId").empty() && !must_request) return;
  const bool encrypted = Get("Encrypted").empty() || IsTrue("Encrypted");
  request["Encrypted"] = encrypted;
  request["KmsKeyId"] = Get("KmsKeyId", encrypted ? UsableKeyOf(call, source) : "");
}

boost::json::object RestoreMetadata::CreationRequestFor(const Call& call,
                                                        const pb::RecoveryPoint& point) const {
  const pb::EfsFileSystem& source = point.source();
  const std::string mode =
      Get("PerformanceMode", source.shards() != 0 ? "maxIO" : "generalPurpose");
  boost::json::object request = {
      {"CreationToken", Get("CreationToken", "restore-" + call.fresh_id)},
      {"PerformanceMode", mode},
      {"Backup", false}};
  AddEncryption(call, source, request);
  if (IsTrue("MountTargets")) request["MountTargets"].emplace_object();
  if (!Get("SourcePorts").empty()) request["SourcePorts"] = Get("SourcePorts");
  const bool keeps_zone = (Get("singleAzFilesystem").empty() || IsTrue("singleAzFilesystem")) &&
                          SubnetIn(call.services.network, source.zone()) != nullptr;
  const std::string zone = Get("availabilityZoneName", keeps_zone ? source.zone() : "");
  if (!zone.empty()) request["AvailabilityZoneName"] = zone;

  boost::json::array& tags = request["Tags"].emplace_array();
  const auto add_tag = [&](const char* key, const std::string& value) {
    if (!value.empty()) tags.push_back({{"Key", key}, {"Value", value}});
  };
  add_tag("Name", Get("Name", NameOfCopy(call, point)));
  if (mode == "maxIO" && source.shards() != 0 && source.shards() != kUsualShards)
    add_tag(kShardsTag, absl::StrCat(source.shards()));
  if (source.metadata_replicas() != 0 && !point.attached())
    add_tag(kReplicasTag, absl::StrCat(source.metadata_replicas()));
  return request;
}

std::optional<ApiError> RestoreMetadata::ReadPaths(pb::BackupJob::Restore& restore) const {
  const ApiError invalid = InvalidParameter(
      R"(Metadata.ItemsToRestore must be a JSON list of absolute paths, such as ["/home"].)");
  boost::json::error_code error;
  const boost::json::value paths = boost::json::parse(Get("ItemsToRestore", "[]"), error);
  if (error || !paths.is_array()) return invalid;
  for (const boost::json::value& path : paths.get_array()) {
    if (!path.is_string() || !path.get_string().starts_with('/')) return invalid;
    restore.add_paths(std::string(path.get_string()));
  }
  return std::nullopt;
}

}  // namespace openefs::control::backup
