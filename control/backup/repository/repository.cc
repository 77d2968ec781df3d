#include "control/backup/repository/repository.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "common/return_if_error.h"
#include "control/backup/repository/encoding.h"

namespace openefs::control {
namespace {

// Room for 10,000 access points with tags.
constexpr size_t kMaxManifestBytes = size_t{32} << 20;
constexpr size_t kMaxNamePartBytes = 64;

absl::StatusOr<std::string> ManifestObject(const PointName& point) {
  const std::string name = point.file_system + "/" + point.id;
  if (IsObjectNamePart(point.file_system) && IsObjectNamePart(point.id)) return "points/" + name;
  return absl::InvalidArgumentError("invalid name of a recovery point: " + name);
}

SealingKey ManifestKey(const SealingKey& repository_key, const std::string& name) {
  return SealingKey(repository_key.Derive(name, SealingKey::kBytes));
}

}  // namespace

bool IsObjectNamePart(const std::string& part) {
  return !part.empty() && part.size() <= kMaxNamePartBytes &&
         std::ranges::all_of(part, [](char c) { return absl::ascii_isalnum(c) || c == '-'; });
}

absl::StatusOr<std::vector<PointName>> Repository::ListPoints(
    const std::string& file_system) const {
  std::vector<PointName> points;
  const auto collect = [&points](const std::string& name) {
    const std::vector<std::string> parts = absl::StrSplit(name, '/');
    if (parts.size() == 3 && std::ranges::all_of(parts, IsObjectNamePart))
      points.push_back({parts[1], parts[2]});
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(
      store_->List(file_system.empty() ? "points/" : "points/" + file_system + "/", collect));
  std::sort(points.begin(), points.end());
  return points;
}

absl::StatusOr<pb::BackupManifest> Repository::ReadManifest(const PointName& point) const {
  const absl::StatusOr<std::string> name = ManifestObject(point);
  if (!name.ok()) return name.status();
  const absl::StatusOr<std::string> bytes = store_->Get(*name, 0, kMaxObjectBytes);
  if (!bytes.ok()) return bytes.status();
  const absl::StatusOr<std::string_view> sealed = DecodeObjectFrame(*bytes);
  if (!sealed.ok()) return InObject(*name, sealed.status());
  const auto plaintext =
      OpenAndDecompress(ManifestKey(key_, *name), *sealed, "", kMaxManifestBytes);
  if (!plaintext.ok()) return InObject(*name, plaintext.status());
  pb::BackupManifest manifest;
  if (!manifest.ParseFromString(*plaintext) || manifest.id() != point.id ||
      manifest.file_system().id() != point.file_system) {
    return InObject(*name, absl::DataLossError("malformed"));
  }
  return manifest;
}

absl::Status Repository::WriteManifest(const pb::BackupManifest& manifest) const {
  const auto name = ManifestObject({manifest.file_system().id(), manifest.id()});
  if (!name.ok()) return name.status();
  const std::string plaintext = manifest.SerializeAsString();
  if (plaintext.size() > kMaxManifestBytes) {
    return absl::InvalidArgumentError("the file system's settings and access points exceed 32 MiB");
  }
  return store_->Create(
      *name, EncodeObjectFrame(CompressAndSeal(ManifestKey(key_, *name), plaintext, "")));
}

absl::Status Repository::DeletePoint(const PointName& point) const {
  const absl::StatusOr<std::string> name = ManifestObject(point);
  return name.ok() ? store_->Delete(*name) : name.status();
}

}  // namespace openefs::control
