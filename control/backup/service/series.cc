#include "control/backup/service/series.h"

#include <vector>

#include "common/return_if_error.h"
#include "control/backup/service/record_keys.h"
#include "control/core/records/typed_records.h"

namespace openefs::control {

absl::StatusOr<std::vector<pb::RecoveryPoint>> ListPointsOfSource(metadata::RecordStore& records,
                                                                  const BackupSeries& series) {
  std::vector<pb::RecoveryPoint> points;
  OPENEFS_RETURN_IF_ERROR(ForEachIndexedRecord<pb::RecoveryPoint>(
      records, series.FileSystemKey(backup_keys::kPointsByFileSystem) + "/",
      [&](const pb::RecoveryPoint& point) { points.push_back(point); }));
  return points;
}

}  // namespace openefs::control
