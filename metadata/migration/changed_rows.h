// While a file system leaves a group it is still served. The group notes which of its rows change,
// so that they are sent again. The group at which it arrives notes the opens and lock states that
// it takes: they come before their clients, so no walk would find them if they had to go again.
#pragma once

#include <cstddef>

#include "absl/strings/string_view.h"
#include "common/ids.h"
#include "metadata/kv/transaction.h"

namespace openefs::metadata {

// The file system of a row of files; 0 for rows of clients, other rows and malformed keys.
FileSystemId FileSystemOfRow(const Transaction& txn, absl::string_view key);

void NoteChangedRow(Transaction& txn, FileSystemId fs, absl::string_view key);

// Notes the rows of files, opens and lock states of `fs` that have changed since `mark`. It touches
// at most twice as many rows. The notes of a step reach the log together with its rows.
void NoteChangedRows(Transaction& txn, FileSystemId fs, size_t mark);

}  // namespace openefs::metadata
