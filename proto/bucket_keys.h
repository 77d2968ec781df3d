// The keys of the records in proto/bucket.proto.
#pragma once

namespace openefs::bucket_keys {

inline constexpr char kRecord[] = "bucket/record";
inline constexpr char kUse[] = "bucket/use";
inline constexpr char kSweep[] = "bucket/sweep";
inline constexpr char kMove[] = "bucket/move";
inline constexpr char kMark[] = "bucket/mark";

}  // namespace openefs::bucket_keys
