#include <utility>

#include "control/api/efs/listing.h"
#include "control/api/kms/actions.h"
#include "control/api/kms/keys.h"
#include "control/api/kms/page.h"
#include "control/api/protocol/page_marker.h"
#include "control/core/resources/master_keys.h"
#include "proto/efs_keys.h"

namespace openefs::control::kms {
namespace {

constexpr uint32_t kUsual = 50;
constexpr uint32_t kMost = 1'000;

}  // namespace

// Those of one key are picked from each page, which may leave none; the caller goes on all the
// same.
ApiResult ListAliases(const Call& call) {
  std::string wanted;
  if (call.input.Has("KeyId")) {
    FoundKey found = FindKey(call, call.input.Text("KeyId"));
    if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
    wanted = std::get<pb::KmsKey>(found).id();
  }
  const std::string& account = call.caller.account;
  const std::string marker = call.input.Text("Marker");
  if (!marker.empty() && (!marker.starts_with("alias/") ||
                          PlainKeyName(call.services.network, account, marker) != marker)) {
    return InvalidMarker("Marker", "InvalidMarkerException");
  }
  const std::string prefix = efs_keys::KmsAliases(account);
  const efs::Listing listing =
      efs::ListRecords(call, prefix, efs::WantedPage(call, "Marker", "Limit", kUsual, kMost));
  boost::json::array aliases;
  for (const metadata::Record& record : listing.records) {
    if (!wanted.empty() && record.value != wanted) continue;
    const std::string alias = record.key.substr(prefix.size());
    aliases.push_back({{"AliasArn", AliasArn(call.services.network, account, alias)},
                       {"AliasName", alias},
                       {"TargetKeyId", record.value}});
  }
  return Reply(200, PageOf("Aliases", std::move(aliases), listing.next));
}

}  // namespace openefs::control::kms
