// While a file system leaves a group it is still served. The group notes which of its rows change,
// so that they are sent again.
#pragma once

#include <cstddef>

#include "absl/strings/string_view.h"
#include "common/ids.h"
#include "metadata/store/transaction.h"

namespace openefs::metadata {

// The file system of a row that is sent while clients work; 0 for other rows and malformed keys.
// Rows of clients are not among them: OPEN and CLOSE change those beside the log, so they are sent
// once, after the seal.
FileSystemId FileSystemOfRow(const Transaction& txn, absl::string_view key);

void NoteChangedRow(Transaction& txn, FileSystemId fs, absl::string_view key);

// Notes the rows of `fs` that have changed since `mark`. It touches at most twice as many rows.
void NoteChangedRows(Transaction& txn, FileSystemId fs, size_t mark);

}  // namespace openefs::metadata
