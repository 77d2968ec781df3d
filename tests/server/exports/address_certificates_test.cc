#include "server/exports/address_certificates.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <catch2/catch.hpp>

#include "metadata/secrets/server_certificate.h"
#include "metadata/secrets/vault.h"
#include "server/rpc/io_pool.h"
#include "tests/common/wait.h"
#include "tests/server/support/local_metadata.h"

namespace openefs::nfs4 {
namespace {

using metadata::ServerCertificate;
using openefs::testing::LocalMetadata;

struct Issuer {
  explicit Issuer(size_t max_certificates)
      : certificates({.names_of = [](const std::string& address) { return std::vector{address}; },
                      .given = nullptr,
                      .max_certificates = max_certificates},
                     vault.get(), &clock, std::make_shared<StopSignal>()) {}

  // Null: there is none for now.
  std::shared_ptr<tls::ServerContext> At(const std::string& address) {
    const rpc::TlsUpgrades::Context context =
        co_spawn(io.at(0), certificates.ContextFor(address), boost::asio::use_future).get();
    REQUIRE((context.ok() || absl::IsUnavailable(context.status())));
    return context.value_or(nullptr);
  }
  void SetFate(LocalMetadata::Fate fate) {
    cluster.SetFate([fate](const auto&) { return fate; }, /*of_all=*/true);
  }

  rpc::IoPool io{1};
  LocalMetadata cluster;
  const metadata::VaultPtr vault = metadata::MakeVault(&cluster, nullptr);
  ManualClock clock;
  AddressCertificates certificates;
};

TEST_CASE("an address's certificate is renewed daily, and kept while that fails", "[xprtsec]") {
  Issuer issuer(10);
  const auto first = issuer.At("10.0.1.5");
  REQUIRE(first != nullptr);
  issuer.clock.AdvanceMs(ServerCertificate::kRenewMs);
  issuer.SetFate(LocalMetadata::Fate::kRefuse);
  CHECK(issuer.At("10.0.1.5") == first);
  CHECK(issuer.At("10.0.1.6") == nullptr);  // it has waited behind the renewal

  issuer.SetFate(LocalMetadata::Fate::kServe);
  issuer.clock.AdvanceMs(ServerCertificate::kRetryMs);
  CHECK(issuer.At("10.0.1.5") == first);
  Await([&] { return issuer.At("10.0.1.5") != first; });
  CHECK(issuer.At("10.0.1.5") != nullptr);

  issuer.SetFate(LocalMetadata::Fate::kRefuse);
  issuer.clock.AdvanceMs(tls::kServerCertificateSeconds * 1'000);
  CHECK(issuer.At("10.0.1.5") == nullptr);  // a client would refuse it for good
}

TEST_CASE("the oldest certificate makes room for a new one", "[xprtsec]") {
  Issuer issuer(2);
  std::vector<std::shared_ptr<tls::ServerContext>> issued;
  for (const char* const address : {"10.0.1.7", "10.0.1.6", "10.0.1.5"}) {
    issued.push_back(issuer.At(address));
    issuer.clock.AdvanceMs(1);
  }
  CHECK(issuer.At("10.0.1.5") == issued[2]);
  CHECK(issuer.At("10.0.1.6") == issued[1]);
  CHECK(issuer.At("10.0.1.7") != issued[0]);
}

}  // namespace
}  // namespace openefs::nfs4
