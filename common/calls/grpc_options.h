// How gRPC behaves between roles. Includes gRPC: for .cc files of common/calls.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/server_builder.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/calls/channel.h"

namespace openefs::calls {

// What gRPC takes for these numeric addresses, which it tries in turn.
std::string GrpcTarget(const std::vector<std::string>& hosts, const std::string& port);

// `on_met` and `on_other`: as Security::ForChannel takes them.
std::shared_ptr<grpc::Channel> MakeGrpcChannel(const std::string& address,
                                               const ExpectedPeer& peer = {},
                                               std::function<void()> on_met = {},
                                               std::function<void()> on_other = {});
void ConfigureServer(grpc::ServerBuilder& builder);

}  // namespace openefs::calls
