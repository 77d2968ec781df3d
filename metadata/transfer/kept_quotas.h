// A restore in place keeps the limits of quotas, but reverts the labels in the inodes. So directory
// quotas that were set or deleted since the snapshot have to label their trees again.
#pragma once

#include "metadata/state/context.h"
#include "proto/transfer.pb.h"

namespace openefs::metadata {

// False for streams, which bring the quotas of their source, and for aborts.
bool KeepsQuotas(const ApplyEnvironment& environment, const pb::TransferSetup& setup);

// Takes the place of reverting a quota's row. `row` has its value in the snapshot.
void KeepQuota(Transaction& txn, FileSystemId fs, const pb::DiffResult::Row& row);

}  // namespace openefs::metadata
