// The actions of STS, one in each file of this folder.
#pragma once

#include "control/api/protocol/query_call.h"

namespace openefs::control::sts {

QueryResult GetCallerIdentity(const QueryCall& call);

}  // namespace openefs::control::sts
