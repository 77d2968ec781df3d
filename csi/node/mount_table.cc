#include "csi/node/mount_table.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"

namespace openefs::csi {
namespace {

constexpr char kMountInfo[] = "/proc/self/mountinfo";

// Blanks and backslashes are octal escapes.
std::string UnescapeField(const std::string& field) {
  std::string text;
  return absl::CUnescape(field, &text) ? text : field;
}

}  // namespace

bool MountEntry::Has(const char* flag) const { return std::ranges::count(flags, flag) > 0; }

// proc(5): ID PARENT DEVICE ROOT DIRECTORY FLAGS [OPTIONAL...] - TYPE SOURCE OPTIONS
absl::StatusOr<std::vector<MountEntry>> ReadMountTable() {
  constexpr int kLeadingFields = 6;
  std::ifstream file(kMountInfo);
  std::vector<MountEntry> table;
  for (std::string line; std::getline(file, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, ' ');
    const auto dash = std::ranges::find(fields, "-");
    if (dash - fields.begin() < kLeadingFields || fields.end() - dash < 3) {
      return absl::InternalError(
          absl::StrCat("Cannot parse this line of ", kMountInfo, ": ", line));
    }
    table.push_back({.device = fields[2],
                     .root = UnescapeField(fields[3]),
                     .directory = UnescapeField(fields[4]),
                     .flags = absl::StrSplit(fields[5], ','),
                     .source = UnescapeField(dash[2])});
  }
  if (file.bad() || table.empty())
    return absl::InternalError(absl::StrCat("Cannot read ", kMountInfo, "."));
  return table;
}

absl::StatusOr<std::optional<MountEntry>> FindMount(const std::string& directory) {
  std::filesystem::path path = std::filesystem::path(directory).lexically_normal();
  if (!path.has_filename()) path = path.parent_path();
  // Only the parent is resolved, because the directory itself may be a mount that hangs.
  std::error_code error;
  path = std::filesystem::weakly_canonical(path.parent_path(), error) / path.filename();
  if (error) {
    return absl::InternalError(absl::StrCat("Cannot resolve ", directory, ": ", error.message()));
  }
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<MountEntry> table, ReadMountTable());
  std::optional<MountEntry> topmost;
  for (const MountEntry& entry : table) {
    if (entry.directory == path.native()) topmost = entry;
  }
  return topmost;
}

}  // namespace openefs::csi
