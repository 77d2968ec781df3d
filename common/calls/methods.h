// One table of all calls between roles: their names, their place in proto/calls.proto, and who may
// make them.
#pragma once

#include <optional>
#include <string_view>

#include "common/calls/channel.h"
#include "common/role.h"

namespace openefs::calls {

// gRPC's path of the unary call or of the stream, such as /openefs.pb.Metadata/Status. Empty for an
// unknown method, and for one that every stream carries.
const char* PathOf(Method method);
bool IsUnary(Method method);
bool IsStreamPath(std::string_view path);

// No `caller`: a new host with a join token. Data nodes and front-ends, which may call
// kMetadataExecute, may run only some of its operations: metadata/service/operation_rights.h.
bool MayCall(std::optional<Role> caller, Method method);

// The handler of that method, behind this question.
OriginHandler OnlyWhoMay(Method method, OriginHandler handler);

}  // namespace openefs::calls
