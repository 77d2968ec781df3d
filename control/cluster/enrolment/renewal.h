// A role renews its certificate by itself, a month after it got it and eleven before it ends.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/calls/security.h"
#include "common/ids.h"
#include "common/periodic_worker.h"
#include "common/stop_signal.h"
#include "control/cluster/nodes/metadata_nodes.h"

namespace openefs::control {

// Asks the metadata nodes at `addresses` (host:port), one after the other, for a certificate that
// says the same as the present one, for a new key, and replaces `file`, which holds both. Blocking.
// Errors are those of the last node asked, or of writing.
absl::Status RenewCertificate(const std::string& file, const calls::SecurityPtr& security,
                              const std::map<NodeId, std::string>& addresses);

// The addresses of the metadata nodes that are members now, as those at `addresses` know them: a
// role runs for longer than some of the nodes that it was configured with. Blocking.
std::map<NodeId, std::string> PresentMembers(const calls::SecurityPtr& security,
                                             const std::map<NodeId, std::string>& addresses,
                                             const std::shared_ptr<StopSignal>& stop);

class CertificateRenewal {
 public:
  // Looks from time to time, for as long as it lives.
  CertificateRenewal(std::string file, calls::SecurityPtr security,
                     std::map<NodeId, std::string> addresses, KnownAddresses known = nullptr);

 private:
  void Run();
  bool IsDue() const;

  // Constant.
  const std::string file_;
  const calls::SecurityPtr security_;
  const KnownAddresses known_;  // may be null

  std::map<NodeId, std::string> addresses_;  // the constructor, then the thread
  PeriodicWorker worker_;                    // last: it uses the rest
};

}  // namespace openefs::control
