// Deleting a release's namespace keeps its volumes, so their keys have a copy in another namespace.
// That Secret holds each key under its own name, and every value it ever had under NAME.DIGEST.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "host/kubernetes/api_client.h"

namespace openefs {

inline constexpr char kRootKeyName[] = "root-key";
inline constexpr char kRecoveryKeyName[] = "recovery-key";

class KeyCopy {
 public:
  // `name` is that of the StatefulSet. With an empty `copy_namespace`, no copy is kept.
  KeyCopy(KubernetesClient* api, const std::string& name, std::string copy_namespace);

  // Empty: there is none.
  absl::StatusOr<std::string> Find(const std::string& key) const;
  absl::Status Keep(const std::string& key, const std::string& text) const;

 private:
  std::string Collection() const;

  KubernetesClient* api_;
  std::string secret_;
  std::string namespace_;
};

}  // namespace openefs
