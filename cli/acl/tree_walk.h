// Walks a tree, or a tree and its copy side by side. It follows no symbolic link below the roots,
// so a user who changes a tree meanwhile cannot lead it elsewhere.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "absl/status/status.h"

namespace openefs::cli {

// Each entry costs round trips to a server or two.
inline constexpr int kTreeWalkThreads = 16;
// Each may keep its directory's two descriptors open.
inline constexpr size_t kMostQueuedEntries = 128;

// One name of the source.
struct TreeEntry {
  std::string path;          // below the root, for people; "." for the root itself
  std::string source, copy;  // for system calls, of any depth; valid while it is visited
};

struct TreeVisitor {
  // For each name below the roots, from several threads. A directory is entered if the copy has it.
  std::function<void(const TreeEntry&)> visit;
  // For the roots, first. An error ends the walk.
  std::function<absl::Status(const TreeEntry&)> visit_roots;
  // A directory cannot be entered or listed.
  std::function<void(const std::string& path, const absl::Status&)> fail;
  // Only the caller's thread visits, each directory before its entries.
  bool in_order = false;
};

// Leaves out entries named .snapshot, which no copy can have. `copy` may be empty.
absl::Status WalkTree(const std::string& source, const std::string& copy,
                      const TreeVisitor& visitor);

}  // namespace openefs::cli
