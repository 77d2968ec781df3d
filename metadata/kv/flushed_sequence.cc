#include "metadata/kv/flushed_sequence.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/crc32c.h"
#include "common/file_system.h"
#include "common/files.h"

namespace openefs::metadata {
namespace {

constexpr size_t kSequenceDigits = 20;

std::string FlushedFileIn(const std::string& directory) { return directory + "/FLUSHED"; }

// Always of the same length, so that it overwrites the last one also on a full disk.
std::string FlushedText(uint64_t sequence) {
  const std::string digits = absl::StrFormat("%0*d", kSequenceDigits, sequence);
  return absl::StrFormat("%s %08x\n", digits, Crc32c(digits));
}

}  // namespace

void NoteFlushedSequence(const std::string& directory, uint64_t sequence) {
  std::string text = FlushedText(sequence);
  const auto file = PosixFileSystem()->Open(FlushedFileIn(directory));
  if (file.ok()) (*file)->WriteAt(0, {{text.data(), text.size()}}).IgnoreError();
}

uint64_t FlushedSequence(const std::string& directory) {
  const std::string text = ReadSmallFile(FlushedFileIn(directory)).value_or("");
  uint64_t sequence = 0;
  const bool is_intact =
      absl::SimpleAtoi(text.substr(0, kSequenceDigits), &sequence) && text == FlushedText(sequence);
  return is_intact ? sequence : 0;
}

absl::Status CheckFlushedSequence(const std::string& directory, uint64_t sequence) {
  const uint64_t flushed = FlushedSequence(directory);
  if (sequence >= flushed) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("metadata store: the MANIFEST in ", directory,
                                          " is damaged: it ends at write ", sequence, " of ",
                                          flushed));
}

}  // namespace openefs::metadata
