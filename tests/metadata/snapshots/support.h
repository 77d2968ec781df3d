// What the control role does to kTestFs, one operation after the other.
#pragma once

#include <functional>
#include <string>

#include "metadata/schema/keys.h"
#include "tests/metadata/ops/shell.h"

namespace openefs::metadata {

// In a segment that is addressed to kTestFs.
pb::OperationResult RunInTestFs(Shell& shell, const pb::Operation& operation);

pb::OperationResult TryToTakeSnapshot(Shell& shell, const std::string& name);
// Returns its number. Without a name it is hidden.
uint64_t TakeSnapshot(Shell& shell, const std::string& name);
void DropSnapshot(Shell& shell, uint64_t number);
// Of all that were dropped. Returns how many entries that took.
int PurgeSnapshots(Shell& shell);
void DeleteSnapshot(Shell& shell, uint64_t number);

// These return how many runs were rewritten.
int MoveAllToInfrequentAccess(Shell& shell);
int RotateDataKey(Shell& shell);
// To an empty store, which the shell uses afterwards. `work` runs between the first batches.
void MigrateTestFs(Shell& shell, std::unique_ptr<KvEngine> engine,
                   const std::function<void()>& work);

size_t CountTestFsRows(Shell& shell, KeyTag tag);
pb::UsageRecord UsageOfTestFs(Shell& shell);
void RequireCleanStore(Shell& shell);

}  // namespace openefs::metadata
