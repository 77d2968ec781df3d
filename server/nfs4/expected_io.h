// What a COMPOUND is charged before it runs.
#pragma once

#include <optional>
#include <span>

#include "common/metering/request_cost.h"
#include "server/nfs4/compound_decoder.h"

namespace openefs::nfs4 {

// The most that `operations` can do, because other clients would wait out what they cost beyond
// that. `io` has the size of the request. Nothing: they name no file.
std::optional<metering::RequestIo> ExpectedIo(std::span<const DecodedOperation> operations,
                                              metering::RequestIo io);

// The most that the results of `operations` can take.
size_t MostReplyBytes(std::span<const DecodedOperation> operations);

}  // namespace openefs::nfs4
