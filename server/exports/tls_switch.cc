#include "server/exports/tls_switch.h"

#include "common/log.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "server/exports/server_names.h"

namespace openefs::nfs4 {

void TlsSwitch::Take(const std::vector<metadata::Record>& news) {
  for (const metadata::Record& record : news) {
    pb::EfsNetwork network;
    const bool says = record.key == efs_keys::Network() && record.revision != 0;
    if (says && network.ParseFromString(record.value)) NameAfter(network.region());
  }
  const bool given = !source_.certificate_file.empty() || !source_.key_file.empty();
  if (!given && source_.names.empty()) return;  // nobody could mount by the API's names yet
  const absl::StatusOr<bool> made = certificate_.Refresh(source_);
  if (made.value_or(false)) {
    told_ = false;
    server_->SetTls(certificate_.context());
    if (given) given_context_ = certificate_.context();
    Log(LogLevel::kInfo, "server.tls", {{"certificate", given ? source_.certificate_file : "own"}});
  } else if (!made.ok() && !std::exchange(told_, true)) {
    Log(LogLevel::kWarning,
        certificate_.context() == nullptr ? "server.tls_unavailable" : "server.tls_not_renewed",
        {{"status", made.status().ToString()}});
  }
}

void TlsSwitch::NameAfter(const std::string& region) {
  source_.names.clear();
  for (const std::string& domain : EfsDomains(region, dns_suffix_)) {
    source_.names.push_back("*." + domain);
  }
}

}  // namespace openefs::nfs4
