#include "control/resources/export_policy.h"

#include <catch2/catch.hpp>
#include <string>

#include "common/policy/arn.h"
#include "common/policy/mount_rights.h"

namespace openefs::control {
namespace {

// As "mwr" for mount, write and root. Without `actions` the client is anonymous.
std::string RightsUnder(const std::string& text, const std::string& actions = "") {
  using policy::Kind;
  using policy::Policy;
  policy::Request mount;
  mount.resource = policy::FileSystemArn("us-east-1", "000000000000", "fs-0123456789abcdef0");
  mount.via_mount_target = true;
  Policy identity;
  if (!actions.empty()) {
    mount.principal = policy::PrincipalArn("000000000000", "app", "");
    identity = Policy::Load(Kind::kIdentity,
                            R"({"Statement": {"Effect": "Allow", "Resource": "*", "Action": )"
                            R"("elasticfilesystem:)" +
                                actions + R"("}})");
  }
  const auto rights = policy::DecideMount(mount, identity, Policy::Load(Kind::kFileSystem, text));
  return {rights.mount ? 'm' : '-', rights.write ? 'w' : '-', rights.root ? 'r' : '-'};
}

}  // namespace

TEST_CASE("export options bind every client, and give a key no right that it lacks") {
  const std::string squashed = WithExportOptions("", {}, true).value();
  CHECK(RightsUnder(squashed) == "mw-");
  CHECK(RightsUnder(squashed, "*") == "mw-");
  CHECK(RightsUnder(squashed, "ClientMount") == "m--");
  const std::string both = WithExportOptions(squashed, true, {}).value();
  CHECK(RightsUnder(both) == "m--");
  CHECK(RightsUnder(both, "*") == "m--");
  CHECK_FALSE(ExportOptionsOf(both).has_other_statements);
  CHECK(WithExportOptions(both, false, {}).value() == squashed);
  CHECK(WithExportOptions(both, false, false).value().empty());
}

TEST_CASE("export options keep the other statements of a policy, and never widen it") {
  const std::string own = R"({"Statement": {"Effect": "Allow", "Principal": "*",
      "Action": ["elasticfilesystem:ClientMount", "elasticfilesystem:ClientWrite"]}})";
  const std::string read_only = WithExportOptions(own, true, {}).value();
  CHECK(RightsUnder(read_only) == "m--");
  CHECK(ExportOptionsOf(read_only).has_other_statements);
  CHECK(RightsUnder(WithExportOptions(read_only, false, false).value()) == "mw-");
  CHECK_FALSE(WithExportOptions("{", false, false).ok());
}

}  // namespace openefs::control
