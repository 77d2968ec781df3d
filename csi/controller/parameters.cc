#include "csi/controller/parameters.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/crypto/sha256.h"
#include "common/return_if_error.h"
#include "control/file_systems/quotas/quota_text.h"
#include "control/web/http/json_text.h"
#include "csi/controller/ownership.h"

namespace openefs::csi {
namespace {

// The sidecars add parameters with this prefix.
constexpr char kSidecarPrefix[] = "csi.storage.k8s.io/";
constexpr char kRootModeTag[] = "openefs:root-mode";
constexpr char kMaxFilesTag[] = "openefs:quota-files";
constexpr int64_t kDefaultCapacityBytes = int64_t{1} << 30;
constexpr int64_t kMaxCapacityBytes = int64_t{1} << 60;  // of a quota

absl::Status BadParameter(const std::string& name, const std::string& value, const char* rule) {
  return absl::InvalidArgumentError(
      absl::StrCat("The parameter ", name, " ", rule, ", but is '", value, "'."));
}

absl::Status AddUserTags(const std::string& list, Tags* tags) {
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    const size_t equals = item.find('=');
    const std::string key(absl::StripAsciiWhitespace(item.substr(0, equals)));
    if (equals == absl::string_view::npos || key.empty()) {
      return BadParameter("tags", list, "must have the form KEY=VALUE,KEY=VALUE");
    }
    if (key.starts_with("openefs:csi-") || key == kCapacityTag || key == kMaxFilesTag ||
        key == kRootModeTag) {
      return absl::InvalidArgumentError(absl::StrCat("The driver sets the tag ", key, " itself."));
    }
    (*tags)[key] = std::string(absl::StripAsciiWhitespace(item.substr(equals + 1)));
  }
  return absl::OkStatus();
}

absl::Status ApplyParameter(const std::string& name, const std::string& value,
                            VolumeSettings* settings) {
  static const auto* texts = new Tags{{"kmsKeyId", "KmsKeyId"},
                                      {"performanceMode", "PerformanceMode"},
                                      {"throughputMode", "ThroughputMode"},
                                      {"zone", "AvailabilityZoneName"}};
  if (texts->contains(name)) {
    settings->members[texts->at(name)] = value;
  } else if (name == "backups" || name == "encrypted") {
    bool flag = false;
    if (!absl::SimpleAtob(value, &flag)) return BadParameter(name, value, "must be true or false");
    settings->members[name == "backups" ? "Backup" : "Encrypted"] = flag;
  } else if (name == "provisionedMibps") {
    double mibps = 0;
    if (!absl::SimpleAtod(value, &mibps) || !std::isfinite(mibps)) {
      return BadParameter(name, value, "must be a number");
    }
    settings->members["ProvisionedThroughputInMibps"] = control::JsonNumber(mibps);
  } else if (name == "rootMode" || name == "maxFiles") {
    settings->tags[name == "rootMode" ? kRootModeTag : kMaxFilesTag] = value;
  } else if (name == "tags") {
    return AddUserTags(value, &settings->tags);
  } else {
    return absl::InvalidArgumentError(absl::StrCat(
        "Unknown parameter '", name,
        "'. A StorageClass may set backups, encrypted, kmsKeyId, maxFiles, performanceMode, "
        "provisionedMibps, rootMode, tags, throughputMode and zone."));
  }
  return absl::OkStatus();
}

// These lead from a file system back to its claim.
void AddClaimTags(const v1::CreateVolumeRequest& request, Tags* tags) {
  const auto metadata = [&](const char* name) {
    const auto found = request.parameters().find(absl::StrCat(kSidecarPrefix, name));
    return found == request.parameters().end() ? std::string() : found->second;
  };
  const std::string space = metadata("pvc/namespace");
  const std::string claim = metadata("pvc/name");
  if (IsPlainName(space) && IsPlainName(claim)) {
    tags->emplace(kClaimNamespaceTag, space);
    tags->emplace(kClaimNameTag, claim);
  }
  if (IsPlainName(request.name())) tags->emplace("Name", request.name());
}

}  // namespace

absl::StatusOr<VolumeSettings> ReadVolumeSettings(const v1::CreateVolumeRequest& request) {
  VolumeSettings settings;
  const v1::VolumeContentSource& source = request.volume_content_source();
  boost::json::array meaning = {source.snapshot().snapshot_id(), source.volume().volume_id()};
  const Tags sorted(request.parameters().begin(), request.parameters().end());
  for (const auto& [name, value] : sorted) {
    if (name.starts_with(kSidecarPrefix)) continue;
    OPENEFS_RETURN_IF_ERROR(ApplyParameter(name, value, &settings));
    meaning.emplace_back(name);
    meaning.emplace_back(value);
  }
  constexpr size_t kDigestDigits = 16;
  settings.digest = Sha256Hex(boost::json::serialize(meaning)).substr(0, kDigestDigits);
  if (settings.members.contains("KmsKeyId")) settings.members.emplace("Encrypted", true);
  if (settings.members.contains("ProvisionedThroughputInMibps")) {
    settings.members.emplace("ThroughputMode", "provisioned");
  }
  settings.members.emplace("BackupByDefault", true);      // unless `backups` is given
  settings.members.emplace("SourcePorts", "privileged");  // its own mounts are signed
  settings.tags.emplace(kRootModeTag, "0777");            // pods of any user can write
  AddClaimTags(request, &settings.tags);
  return settings;
}

absl::Status CheckSnapshotParameters(const v1::CreateSnapshotRequest& request) {
  for (const auto& parameter : request.parameters()) {
    if (parameter.first.starts_with(kSidecarPrefix)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("Unknown parameter '", parameter.first, "'. A VolumeSnapshotClass has none."));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> ChooseCapacity(const v1::CapacityRange& range) {
  const int64_t required = range.required_bytes();
  const int64_t limit = range.limit_bytes() == 0 ? INT64_MAX : range.limit_bytes();
  if (required < 0 || limit < required) {
    return absl::InvalidArgumentError("The requested size is negative or exceeds its own limit.");
  }
  if (required > kMaxCapacityBytes) return absl::OutOfRangeError("A volume has at most 1Ei.");
  return required != 0 ? required : std::min(kDefaultCapacityBytes, limit);
}

int64_t CapacityOf(const FileSystemInfo& file_system) {
  return control::ParseByteLimit(file_system.Tag(kCapacityTag)).value_or(0);
}

}  // namespace openefs::csi
