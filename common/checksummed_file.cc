#include "common/checksummed_file.h"

#include <algorithm>

#include "absl/strings/str_format.h"
#include "common/assign_or_return.h"
#include "common/crc32c.h"
#include "common/files.h"

namespace openefs {
namespace {

constexpr size_t kFileChecksumDigits = 8;

std::string WithFileChecksum(const std::string& body) {
  return absl::StrFormat("%08x", Crc32c(body)) + body;
}

}  // namespace

absl::Status WriteChecksummedFile(const std::string& path,
                                  const google::protobuf::MessageLite& message) {
  return WriteFileDurably(path, WithFileChecksum(message.SerializeAsString()));
}

absl::Status ReadChecksummedFile(const std::string& path, google::protobuf::MessageLite* message) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string bytes, ReadSmallFile(path));
  const std::string body = bytes.substr(std::min(bytes.size(), kFileChecksumDigits));
  if (WithFileChecksum(body) == bytes && message->ParseFromString(body)) return absl::OkStatus();
  return absl::DataLossError(path + " is damaged");
}

}  // namespace openefs
