// Whatever a peer sends is refused, or is within the limits that its receivers rely on.
#include <cstdint>
#include <string>

#include "common/check.h"
#include "control/file_systems/replication/peer_messages.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace control = openefs::control;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const auto fits_a_key = [](const std::string& id) {
    return id.size() < 64 && id.find('/') == std::string::npos;
  };
  if (const auto request = control::ParsePeerRequest(bytes); request.ok())
    OPENEFS_CHECK(fits_a_key(request->prepare().source()));
  if (const auto replica = control::ParsePreparedReplica(bytes); replica.ok())
    OPENEFS_CHECK(fits_a_key(replica->file_system()));
  if (const auto offer = control::ParseSyncOffer(bytes); offer.ok())
    OPENEFS_CHECK(fits_a_key(offer->snapshot().id()));
  if (const auto batch = control::ParseSyncBatch(bytes, ""); batch.ok()) {
    OPENEFS_CHECK(static_cast<uint32_t>(batch->rows_size()) <= 2 * control::kSyncBatchRows);
  }
  if (const auto list = control::ParseBatchStarts(bytes, ""); list.ok())
    OPENEFS_CHECK(list->starts_size() != 1 || list->last());
  return 0;
}
