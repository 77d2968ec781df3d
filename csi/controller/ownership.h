// How the controller names what it creates, and recognizes it again. Pure.
#pragma once

#include <string>
#include <utility>

#include "common/volume_tags.h"
#include "csi/controller/storage_api.h"

namespace openefs::csi {

inline constexpr char kClusterTag[] = "openefs:csi-cluster";
// A digest of the parameters and the source that the volume was created with.
inline constexpr char kRequestTag[] = "openefs:csi-request";

// Whether a name can be part of a tag or a file name as it is.
bool IsPlainName(const std::string& name);

// One Kubernetes cluster, among others that may use the same account.
class Ownership {
 public:
  // `cluster` has no dot.
  explicit Ownership(std::string cluster) : cluster_(std::move(cluster)) {}

  const std::string& cluster() const { return cluster_; }

  // The creation token, client token or holder for the volume or snapshot of this name.
  std::string TokenOf(const std::string& name) const;
  // The name in .snapshot.
  std::string SnapshotNameOf(const std::string& name) const;

  // The tag does not suffice: restores and replicas may copy it. A token cannot be changed.
  bool Owns(const FileSystemInfo& file_system) const;
  bool Owns(const SnapshotInfo& snapshot) const;
  bool OwnsToken(const std::string& token) const;

 private:
  std::string TokenPrefix() const;
  std::string SnapshotPrefix() const { return "csi." + cluster_ + "."; }

  const std::string cluster_;
};

}  // namespace openefs::csi
