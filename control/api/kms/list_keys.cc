#include <utility>

#include "control/api/efs/listing.h"
#include "control/api/kms/actions.h"
#include "control/api/kms/page.h"
#include "control/api/protocol/page_marker.h"
#include "control/core/resources/master_keys.h"
#include "proto/efs_keys.h"

namespace openefs::control::kms {
namespace {

constexpr uint32_t kUsual = 100;
constexpr uint32_t kMost = 1'000;

}  // namespace

ApiResult ListKeys(const Call& call) {
  const std::string& account = call.caller.account;
  const std::string marker = call.input.Text("Marker");
  if (!marker.empty() && (marker.starts_with("alias/") ||
                          PlainKeyName(call.services.network, account, marker) != marker)) {
    return InvalidMarker("Marker", "InvalidMarkerException");
  }
  const std::string prefix = efs_keys::KmsKeysOf(account);
  const efs::Listing listing =
      efs::ListRecords(call, prefix, efs::WantedPage(call, "Marker", "Limit", kUsual, kMost));
  boost::json::array keys;
  for (const metadata::Record& record : listing.records) {
    const std::string id = record.key.substr(prefix.size());
    keys.push_back({{"KeyArn", KeyArn(call.services.network, account, id)}, {"KeyId", id}});
  }
  return Reply(200, PageOf("Keys", std::move(keys), listing.next));
}

}  // namespace openefs::control::kms
