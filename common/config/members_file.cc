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

bool MergeMember(const MetadataNodeConfig& node, std::vector<MetadataNodeConfig>* nodes) {
  const auto known = std::ranges::find(*nodes, node.id, &MetadataNodeConfig::id);
  if (known != nodes->end() && known->generation >= node.generation) return false;
  (known == nodes->end() ? nodes->emplace_back() : *known) = node;
  return true;
}

// A line that names the cluster, which earlier builds did not write. Then one for each node: id,
// zone, address and, once the node has moved, the address's generation.
void AddRememberedMembers(const std::string& path, const std::string& cluster_id,
                          std::vector<MetadataNodeConfig>* nodes) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path);
  if (!text.ok()) return;
  if (text->starts_with(kCluster) && !text->starts_with(ClusterLine(cluster_id))) return;
  for (const absl::string_view line : absl::StrSplit(*text, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(line, '\t');
    MetadataNodeConfig node;
    if (words.size() < 3 || !absl::SimpleAtoi(words[0], &node.id) || node.id == 0) continue;
    if (words.size() > 3 && !absl::SimpleAtoi(words[3], &node.generation)) continue;
    node.az = words[1];
    node.address = words[2];
    if (node.address.rfind(':') == std::string::npos) continue;
    const bool is_new = std::ranges::count(*nodes, node.id, &MetadataNodeConfig::id) == 0;
    // A node that was replaced at its address would fail every handshake, with a warning each time.
    std::erase_if(*nodes, [&](const auto& each) {
      return is_new && node.generation == 0 && each.address == node.address && each.id < node.id;
    });
    MergeMember(node, nodes);
  }
}

absl::Status RememberMembers(const std::string& path, const std::string& cluster_id,
                             const std::vector<MetadataNodeConfig>& nodes) {
  std::string text = ClusterLine(cluster_id);
  for (const MetadataNodeConfig& node : nodes) {
    absl::StrAppend(&text, node.id, "\t", node.az, "\t", node.address,
                    node.generation == 0 ? "" : absl::StrCat("\t", node.generation), "\n");
  }
  return WriteFileDurably(path, text);
}

}  // namespace openefs
