// The check of clients, sessions, opens and locks: every index row leads to a record that leads
// back to it, and counts are what they count.
#pragma once

#include "metadata/fsck/reporter.h"
#include "metadata/fsck/row_form.h"

namespace openefs::metadata {

// What the checks below have in common.
class RowCheck {
 protected:
  RowCheck(const KvSnapshot& snapshot, Reporter* reporter)
      : snapshot_(snapshot), reporter_(*reporter) {}

  // Calls `row` with key and value of each sound row, until the reporter has enough.
  template <typename OnRow>
  void ForEach(FileSystemId fs, KeyTag tag, OnRow row) {
    SoundRows rows(snapshot_, fs, tag);
    for (; rows.Valid() && reporter_.Row(); rows.Next()) row(rows.Key(), rows.Value());
  }
  template <typename OnRow>
  void ForEach(KeyTag tag, OnRow row) {
    ForEach(keys::kClusterWide, tag, std::move(row));
  }

  const KvSnapshot& snapshot_;
  Reporter& reporter_;
};

// Rows that do not belong to a file system.
void CheckClients(const KvSnapshot& snapshot, Reporter* reporter);

// `file_systems`: those with rows of their own, for open and lock rows of files.
void CheckStates(const KvSnapshot& snapshot, const std::vector<FileSystemId>& file_systems,
                 Reporter* reporter);

// Delegations, and what inodes say of them.
void CheckDelegations(const KvSnapshot& snapshot, const std::vector<FileSystemId>& file_systems,
                      Reporter* reporter);

// What only clients of NFSv4.0 have.
void CheckStateOwners(const KvSnapshot& snapshot, Reporter* reporter);

}  // namespace openefs::metadata
