// A change stream from a vault or a peer: as raw bytes, and as mutations of a valid one.
#include <cstddef>
#include <cstdint>

#include "common/shards.h"
#include "tests/metadata/mutated_stream.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  openefs::pb::ChangeBatch batch;
  if (batch.ParseFromArray(data, static_cast<int>(size)))
    openefs::metadata::CheckChangeBatch(openefs::MakeShardedId(1, 2), batch).IgnoreError();
  openefs::metadata::ReceiveMutatedStream({reinterpret_cast<const char*>(data), size});
  return 0;
}
