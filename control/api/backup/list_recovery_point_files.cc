// An extension: one page of a directory in a recovery point, or of a search below it.
#include <boost/json/array.hpp>
#include <string>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/api/backup/actions.h"
#include "control/api/backup/describe_file.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/point_reading.h"

namespace openefs::control::backup {
namespace {

// A page ends at the first of these limits, so a page of a search can be empty.
constexpr uint32_t kMaxFilesPerPage = 1'000;
constexpr size_t kMaxNameBytesPerPage = 256 << 10;
constexpr int64_t kFilePageMs = 2'000;

absl::StatusOr<ApiReply> FillFilePage(const Call& call, FileLister& lister) {
  const uint32_t limit = PageOf(call, kMaxFilesPerPage).limit;
  const int64_t end_ms = call.services.clock.MonotonicMs() + kFilePageMs;
  boost::json::array files;
  size_t name_bytes = 0;
  do {
    OPENEFS_ASSIGN_OR_RETURN(const auto file, lister.Advance());
    if (!file.has_value()) continue;
    files.push_back(DescribeFile(*file));
    name_bytes +=
        file->path.size() + (file->record.ok() ? file->record->symlink_target().size() : 0);
  } while (!lister.done() && files.size() < limit && name_bytes < kMaxNameBytesPerPage &&
           call.services.clock.MonotonicMs() < end_ms);
  boost::json::object page;
  page["Files"] = std::move(files);
  if (!lister.done()) page["NextMarker"] = lister.marker();
  return Reply(200, std::move(page));
}

}  // namespace

ApiResult ListRecoveryPointFiles(const Call& call) {
  return ReadInPoint(
      call, [&](PointFiles& files, const std::string& path) -> absl::StatusOr<ApiReply> {
        FileLister lister(&files,
                          {path, call.input.Text("Pattern"), call.input.Flag("IgnoreCase")});
        OPENEFS_RETURN_IF_ERROR(lister.Start(call.input.Text("Marker")));
        return FillFilePage(call, lister);
      });
}

}  // namespace openefs::control::backup
