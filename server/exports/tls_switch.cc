#include "server/exports/tls_switch.h"

#include "common/log.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::nfs4 {
namespace {

// What efs-utils asks for unless it is told another suffix: with the option `mounttargetip` it
// needs nothing that says where the name leads to.
constexpr char kUsualSuffix[] = "amazonaws.com";

}  // namespace

void TlsSwitch::Take(const std::vector<metadata::Record>& news) {
  if (context_ != nullptr) return;
  for (const metadata::Record& record : news) {
    pb::EfsNetwork network;
    const bool says = record.key == efs_keys::Network() && record.revision != 0;
    if (says && network.ParseFromString(record.value)) NameAfter(network.region());
  }
  const bool given = !source_.certificate_file.empty() || !source_.key_file.empty();
  if (!given && source_.names.empty()) return;  // nobody could mount by the API's names yet
  auto made = metadata::MakeServerContext(source_, *vault_, stop_);
  if (made.ok()) {
    context_ = *std::move(made);
    server_->SetTls(context_.get());
    Log(LogLevel::kInfo, "server.tls", {{"certificate", given ? source_.certificate_file : "own"}});
  } else if (!std::exchange(told_, true)) {
    Log(LogLevel::kWarning, "server.tls_unavailable", {{"status", made.status().ToString()}});
  }
}

void TlsSwitch::NameAfter(const std::string& region) {
  source_.names = {"*.efs." + region + "." + kUsualSuffix};
  if (!dns_suffix_.empty() && dns_suffix_ != kUsualSuffix) {
    source_.names.push_back("*.efs." + region + "." + dns_suffix_);
  }
}

}  // namespace openefs::nfs4
