// Limits of the records of the service around the file systems.
#pragma once

#include <cstddef>

namespace openefs::metadata {

// A system's bundle of certificates has over 200 KB.
inline constexpr size_t kMaxRecordBytes = size_t{1} << 20;
inline constexpr size_t kMaxRecordBytesBefore = size_t{64} << 10;  // kRulesLargeRecords

}  // namespace openefs::metadata
