// The certificates for `xprtsec=tls`: one for each address, issued when its first client asks. So a
// new mount target, or one that is taken over from another front-end, needs no preparation
// (docs/decisions/0090-a-certificate-for-each-address.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/log_gate.h"
#include "common/mutex.h"
#include "common/stop_signal.h"
#include "common/worker_pool.h"
#include "server/rpc/tls_upgrades.h"

namespace openefs::metadata {
class Vault;
}  // namespace openefs::metadata

namespace openefs::nfs4 {

// Any thread.
class AddressCertificates final : public rpc::TlsUpgrades {
 public:
  struct Options {
    // What the certificate of an address must name by now.
    std::function<std::vector<std::string>(const std::string& address)> names_of;
    // Unset: the vault certifies. Otherwise it returns the operator's certificate, which serves all
    // addresses and outlives the connections, or null while that is unusable.
    std::function<tls::ServerContext*()> given;
    // Three zones with 1,000 file systems each fit. Beyond it the oldest is dropped.
    size_t max_certificates = 4'096;
  };

  // The pointers outlive it. `stop` has said so before it is destroyed.
  AddressCertificates(Options options, metadata::Vault* vault, const Clock* clock,
                      std::shared_ptr<StopSignal> stop);

  boost::asio::awaitable<Context> ContextFor(std::string address) override;

 private:
  struct Certificate {
    std::vector<std::string> names;
    std::shared_ptr<tls::ServerContext> context;
    int64_t issued_ms = 0;   // wall time, by which certificates expire
    int64_t renewal_ms = 0;  // when a renewal was last started
  };

  // Never blocks. Null: Obtain must be called.
  std::shared_ptr<tls::ServerContext> Find(const std::string& address) ABSL_LOCKS_EXCLUDED(mu_);

  // On the worker's thread.
  Context Obtain(const std::string& address);
  Context Issue(const std::string& address) ABSL_LOCKS_EXCLUDED(mu_);

  void LogFailure(const char* event, const std::string& address, const absl::Status& status);

  // Constant.
  const Options options_;
  metadata::Vault* const vault_;
  const Clock* const clock_;
  const std::shared_ptr<StopSignal> stop_;

  LogGate log_gate_;
  Mutex mu_;
  std::map<std::string, Certificate> certificates_ ABSL_GUARDED_BY(mu_);  // by address
  WorkerPool worker_;                                                     // last: it uses the rest
};

}  // namespace openefs::nfs4
