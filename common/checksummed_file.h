// Small files that are replaced whole, and whose damage must not pass for content.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "google/protobuf/message_lite.h"

namespace openefs {

// As WriteFileDurably.
absl::Status WriteChecksummedFile(const std::string& path,
                                  const google::protobuf::MessageLite& message);

// NOT_FOUND: there is none. DATA_LOSS: it is damaged.
absl::Status ReadChecksummedFile(const std::string& path, google::protobuf::MessageLite* message);

}  // namespace openefs
