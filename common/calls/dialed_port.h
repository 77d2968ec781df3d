// The end of a stream that connects. Includes gRPC: for .cc files of common/calls.
#pragma once

#include <grpcpp/generic/generic_stub.h>

#include <memory>

#include "common/calls/stream.h"

namespace openefs::calls {

// Gives `stream` a port to `path`. Connecting takes as long as it takes. The stream hears OnUp if
// the peer takes it, and never within this call.
void Dial(grpc::GenericStub& stub, const char* path, std::shared_ptr<Stream> stream);

}  // namespace openefs::calls
