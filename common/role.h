// The four kinds of process that a cluster is made of.
#pragma once

#include <optional>
#include <string_view>

namespace openefs {

enum class Role { kMetadata, kDataNode, kFrontend, kControl };

// As on the command line: "metadata", "datanode", "frontend", "control".
const char* RoleName(Role role);

// Metadata nodes encrypt their disks by it, control nodes are the KMS. The others never get it.
inline bool NeedsRootKey(Role role) { return role == Role::kMetadata || role == Role::kControl; }

// Nothing: no role has this name.
std::optional<Role> FindRole(std::string_view name);

}  // namespace openefs
