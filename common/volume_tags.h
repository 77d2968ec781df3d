// The marks of the CSI driver on a file system that other parts of openefs read. Pure.
#pragma once

#include <algorithm>
#include <string>

#include "proto/efs.pb.h"

namespace openefs {

inline constexpr char kVolumeTokenPrefix[] = "csi-";
inline constexpr char kClaimNamespaceTag[] = "openefs:csi-namespace";
inline constexpr char kClaimNameTag[] = "openefs:csi-claim";
// The volume is deleted, and its file system remains only for its snapshots.
inline constexpr char kDeletedVolumeTag[] = "openefs:csi-deleted";

// Whether the driver will delete the file system with its last snapshot. A restore may have copied
// the tag, but has another creation token.
inline bool IsKeptForSnapshots(const pb::EfsFileSystem& file_system) {
  return file_system.creation_token().starts_with(kVolumeTokenPrefix) &&
         std::ranges::count(file_system.tags(), kDeletedVolumeTag, &pb::EfsTag::key) > 0;
}

// "NAMESPACE/NAME", or empty if the file system was not created for a claim.
inline std::string VolumeClaimOf(const pb::EfsFileSystem& file_system) {
  const auto& tags = file_system.tags();
  const auto space = std::ranges::find(tags, kClaimNamespaceTag, &pb::EfsTag::key);
  const auto name = std::ranges::find(tags, kClaimNameTag, &pb::EfsTag::key);
  return space == tags.end() || name == tags.end() ? "" : space->value() + "/" + name->value();
}

// Replaces the tags of `summary` by those that VolumeClaimOf reads.
inline void CopyVolumeClaim(const pb::EfsFileSystem& file_system, pb::EfsFileSystem& summary) {
  summary.clear_tags();
  for (const pb::EfsTag& tag : file_system.tags()) {
    if (tag.key() == kClaimNamespaceTag || tag.key() == kClaimNameTag) *summary.add_tags() = tag;
  }
}

}  // namespace openefs
