#include "tests/releases/logs/logged_operations.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "common/check.h"
#include "common/shards.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/rules.h"

namespace openefs::old_logs {

const std::map<std::string, uint32_t>& FirstVersions() {
  static const std::map<std::string, uint32_t> versions = [] {
    std::map<std::string, uint32_t> read;
    std::ifstream file(OPENEFS_LOGS_DIR "/operations.txt");
    OPENEFS_CHECK(file.is_open());
    for (std::string line; std::getline(file, line);) {
      if (line.starts_with('#')) continue;
      const std::pair<std::string, std::string> words = absl::StrSplit(line, ' ');
      uint32_t version = kNeverLogged;
      OPENEFS_CHECK(words.second == "never" || absl::SimpleAtoi(words.second, &version));
      read[words.first] = version;
    }
    return read;
  }();
  return versions;
}

std::string NameOf(const pb::Operation& operation) {
  const auto* field = pb::Operation::descriptor()->FindFieldByNumber(operation.kind_case());
  return field == nullptr ? "" : field->name();
}

bool MayBeLogged(const pb::SegmentRequest& segment, uint32_t version) {
  if (metadata::IsReplayKey(segment.slot()) && version < metadata::kRulesMinorZero) return false;
  if (IsSharded(segment.fs_id()) && version < metadata::kRulesShards) return false;
  return std::ranges::all_of(segment.operations(), [version](const pb::Operation& operation) {
    const auto first = FirstVersions().find(NameOf(operation));
    return first != FirstVersions().end() && first->second <= version;
  });
}

bool Succeeded(const pb::Operation& operation, const pb::OperationResult& result) {
  const bool refuses = operation.has_refuse_write();
  return result.error() == (refuses ? operation.refuse_write().error() : pb::FS_OK);
}

}  // namespace openefs::old_logs
