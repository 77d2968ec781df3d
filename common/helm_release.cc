#include "common/helm_release.h"

#include <unistd.h>

#include <array>
#include <climits>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/files.h"

namespace openefs {

std::string HelmRelease::InOwnPod(const std::string& command) const {
  return absl::StrCat("kubectl -n ", own_namespace, " exec -i ", own_pod, " -- ", command);
}

std::string ReadPodSetting(const std::string& key) {
  return ReadSmallFile(absl::StrCat(kPodSettingsDirectory, "/", key)).value_or("");
}

std::optional<HelmRelease> FindHelmRelease() {
  HelmRelease release;
  release.name = ReadPodSetting("release");
  if (release.name.empty()) return std::nullopt;
  release.own_namespace = ReadPodSetting("namespace");
  std::array<char, HOST_NAME_MAX + 1> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) release.own_pod = host.data();
  release.has_block_volumes = !ReadPodSetting("data-size").empty();
  release.nodes_are_permanent = ReadPodSetting("nodes-are-permanent") == "true";
  const std::filesystem::path record = "/run/openefs/cluster";
  release.backup_problem = ReadSmallFile(record / kBackupProblemKey).value_or("");
  std::error_code error;
  for (std::filesystem::directory_iterator file(record, error); !error && file != end(file);
       file.increment(error)) {
    if (file->path().extension() != kNodeZoneSuffix) continue;
    release.node_zones[file->path().stem()] = ReadSmallFile(file->path()).value_or("");
  }
  return release;
}

}  // namespace openefs
