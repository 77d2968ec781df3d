#include "host/roles/plaintext.h"

#include <filesystem>
#include <string>

#include "common/clock.h"
#include "common/crypto/root_key_proof.h"
#include "common/log.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "host/roles/role_process.h"
#include "host/roles/shutdown.h"

namespace openefs::cli::legacy {
namespace {

// Long enough that systemd's limit of five starts a minute never ends the restarts.
constexpr int64_t kEvidenceTimeoutMs = 60'000;
constexpr int64_t kEvidenceRetryMs = 250;

enum class Evidence { kPlaintext, kRefused, kNoAnswer };

bool StoreHas(const RoleConfig& config, const std::string& file) {
  std::error_code error;  // what cannot be read is no evidence
  return std::filesystem::exists(config.data_dir + "/" + file, error);
}

Evidence AskMetadataNodes(const RoleConfig& config) {
  control::MetadataNodes nodes(AddressesOf(config), /*security=*/nullptr);
  nodes.Refresh();
  Evidence evidence = Evidence::kNoAnswer;
  for (const auto& [id, status] : nodes.nodes()) {
    if (status.cluster_id() != config.cluster_id) continue;
    if (status.root_keys() > 0) return Evidence::kRefused;
    if (status.formed()) evidence = Evidence::kPlaintext;
  }
  return evidence;
}

Evidence FindEvidence(const RoleConfig& config) {
  if (!config.is_legacy) return Evidence::kRefused;
  const bool is_metadata = config.role == Role::kMetadata;
  if (is_metadata && StoreHas(config, "STORE")) {
    if (!CheckRootKey(config.data_dir, nullptr).ok()) return Evidence::kRefused;
    // A node with a root key records that before it writes this file.
    if (StoreHas(config, "log/IDENTITY")) return Evidence::kPlaintext;
  }
  const Evidence evidence = AskMetadataNodes(config);
  const bool is_new = is_metadata || (config.role == Role::kDataNode && !StoreHas(config, "STORE"));
  return is_new && evidence == Evidence::kNoAnswer ? Evidence::kRefused : evidence;
}

}  // namespace

bool IsOfPlaintextCluster(const RoleConfig& config) {
  return FindEvidence(config) == Evidence::kPlaintext;
}

bool AwaitPlaintextCluster(const RoleConfig& config) {
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + kEvidenceTimeoutMs;
  Evidence evidence = FindEvidence(config);
  if (evidence == Evidence::kNoAnswer) {
    Log(LogLevel::kWarning, "cli.waits_for_plaintext_cluster",
        {{"why",
          "the configuration names no certificate, and no metadata node answers without TLS"}});
  }
  while (evidence == Evidence::kNoAnswer && SystemClock::Get()->MonotonicMs() < deadline_ms &&
         !ShutdownSignalledWithin(kEvidenceRetryMs)) {
    evidence = FindEvidence(config);
  }
  if (evidence != Evidence::kPlaintext) return false;
  Log(LogLevel::kWarning, "cli.plaintext_cluster",
      {{"why",
        "THIS CLUSTER IS NOT ENCRYPTED: it was formatted without TLS, so anybody who reaches its "
        "ports or disks can read and change all files"},
       {"what_to_do",
        "add certificates and a root key, or `allow_plaintext: true` "
        "(docs/operators/upgrading.md)"}});
  return true;
}

}  // namespace openefs::cli::legacy
