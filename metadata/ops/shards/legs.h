// The two ways in which a transaction's stay in a shard is recorded. An operation locks what it
// needs in each shard that it passes, and runs in the last one, whose entry is its commit.
#pragma once

#include "metadata/ops/shards/needs.h"

namespace openefs::metadata {

// Adds what the operation needs of this shard to its crossing, and locks it if it has to stay.
void Depart(OperationContext& context, Needs needs);

// The operation of a transaction has run, with that outcome. Records what earlier legs have to do.
void Decide(OperationContext& context, const pb::Operation& operation, Needs needs,
            pb::FsError outcome);

}  // namespace openefs::metadata
