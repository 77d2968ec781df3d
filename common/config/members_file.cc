#include "common/config/members_file.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/files.h"

namespace openefs {

namespace {

constexpr char kCluster[] = "cluster\t";

std::string ClusterLine(const std::string& cluster_id) {
  return absl::StrCat(kCluster, absl::BytesToHexString(cluster_id), "\n");
}

}  // namespace

// A line that names the cluster, which earlier builds did not write. Then one for each node: id,
// zone and address.
void AddRememberedMembers(const std::string& path, const std::string& cluster_id,
                          std::vector<MetadataNodeConfig>* nodes) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path);
  if (!text.ok()) return;
  if (text->starts_with(kCluster) && !text->starts_with(ClusterLine(cluster_id))) return;
  for (const absl::string_view line : absl::StrSplit(*text, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(line, '\t');
    MetadataNodeConfig node;
    if (words.size() != 3 || !absl::SimpleAtoi(words[0], &node.id) || node.id == 0) continue;
    const bool known = std::any_of(nodes->begin(), nodes->end(),
                                   [&](const auto& each) { return each.id == node.id; });
    node.az = words[1];
    node.address = words[2];
    if (known || node.address.rfind(':') == std::string::npos) continue;
    // A node that was replaced at its address would fail every handshake, with a warning each time.
    std::erase_if(*nodes, [&](const auto& each) {
      return each.address == node.address && each.id < node.id;
    });
    nodes->push_back(std::move(node));
  }
}

absl::Status RememberMembers(const std::string& path, const std::string& cluster_id,
                             const std::vector<MetadataNodeConfig>& nodes) {
  std::string text = ClusterLine(cluster_id);
  for (const MetadataNodeConfig& node : nodes) {
    absl::StrAppend(&text, node.id, "\t", node.az, "\t", node.address, "\n");
  }
  return WriteFileDurably(path, text);
}

}  // namespace openefs
