#include "control/core/resources/client_networks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "metadata/client/client_networks.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Front-ends go through them for each new connection.
constexpr size_t kMostNamedNetworks = 200;

pb::EfsSettings ReadSettings(Draft& draft) {
  return draft.Find<pb::EfsSettings>(efs_keys::Settings()).value_or(pb::EfsSettings());
}

}  // namespace

pb::HostNetworks ReadHostNetworks(Draft& draft) {
  return draft.Find<pb::HostNetworks>(efs_keys::HostNetworks()).value_or(pb::HostNetworks());
}

std::vector<std::string> ReadClientNetworks(Draft& draft) {
  return metadata::ClientNetworksOf(ReadSettings(draft), ReadHostNetworks(draft));
}

absl::StatusOr<std::vector<std::string>> ReadClientNetworks(metadata::RecordStore& records) {
  Draft draft(records, /*again=*/false);
  std::vector<std::string> networks = ReadClientNetworks(draft);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  return networks;
}

absl::Status AddClientNetworks(Draft& draft, const std::vector<std::string>& networks) {
  const pb::EfsSettings settings = ReadSettings(draft);
  const auto& named = settings.named_client_networks();
  std::vector<std::string> all(named.begin(), named.end());
  if (!settings.host_networks_excluded()) all.emplace_back(metadata::kHostNetworks);
  for (const std::string& each : networks) {
    if (std::ranges::count(all, each) == 0) all.push_back(each);
  }
  return SetClientNetworks(draft, all);
}

absl::Status CheckClientNetworks(const std::vector<std::string>& networks) {
  if (networks.size() <= kMostNamedNetworks) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("at most ", kMostNamedNetworks, " client networks can be named"));
}

absl::Status SetClientNetworks(Draft& draft, const std::vector<std::string>& networks) {
  OPENEFS_RETURN_IF_ERROR(CheckClientNetworks(networks));
  pb::EfsSettings settings = ReadSettings(draft);
  settings.clear_named_client_networks();
  for (const std::string& each : networks) {
    if (each != metadata::kHostNetworks) settings.add_named_client_networks(each);
  }
  settings.set_host_networks_excluded(std::ranges::count(networks, metadata::kHostNetworks) == 0);
  draft.Put(efs_keys::Settings(), settings);
  if (settings.host_networks_excluded()) draft.Remove(efs_keys::HostNetworks());
  return absl::OkStatus();
}

}  // namespace openefs::control
