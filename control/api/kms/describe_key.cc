#include "control/api/kms/actions.h"
#include "control/api/kms/keys.h"
#include "control/core/resources/master_keys.h"

namespace openefs::control::kms {

// The key of EFS is made here if nobody has needed it yet: Terraform asks for it by its alias.
ApiResult DescribeKey(const Call& call) {
  const Network& network = call.services.network;
  const std::string& account = call.caller.account;
  const std::string name = call.input.Text("KeyId");
  const auto key = PlainKeyName(network, account, name) == kEfsAlias
                       ? FindOrMakeEfsKey(call.records, call.services, account)
                       : FindMasterKey(call.records, network, account, name);
  if (!key) return NoSuchKey(call, name);
  return Reply(200, {{"KeyMetadata", Describe(call, *key)}});
}

}  // namespace openefs::control::kms
