// An extension: a range of a file in a recovery point. Unlike other reads, it is audited.
#include <string>
#include <utility>

#include "common/assign_or_return.h"
#include "control/api/backup/actions.h"
#include "control/api/backup/point_reading.h"

namespace openefs::control::backup {

ApiResult DownloadRecoveryPointFile(const Call& call) {
  constexpr int64_t kUsualDownloadBytes = 1 << 20;
  const int64_t length =
      call.input.Has("Length") ? call.input.Number("Length") : kUsualDownloadBytes;
  return ReadInPoint(call,
                     [&](PointFiles& files, const std::string& path) -> absl::StatusOr<ApiReply> {
                       OPENEFS_ASSIGN_OR_RETURN(const BackedUpFile file, files.Find(path));
                       ApiReply reply;
                       OPENEFS_ASSIGN_OR_RETURN(
                           reply.binary, files.Read(file, call.input.Number("Offset"), length));
                       return reply;
                     });
}

}  // namespace openefs::control::backup
