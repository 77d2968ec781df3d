#include "control/api/openefs/storage_classes.h"

#include <boost/json/object.hpp>
#include "common/metering/storage.h"

namespace openefs::control::api {
namespace {

boost::json::object Describe(const char* name, int64_t bytes, int64_t objects,
                             int64_t overhead_bytes) {
  return {
      {"Name", name}, {"Bytes", bytes}, {"Objects", objects}, {"OverheadBytes", overhead_bytes}};
}

}  // namespace

boost::json::array DescribeStorageClasses(const pb::UsageRecord& usage) {
  return {
      Describe("Standard", static_cast<int64_t>(metering::StandardBytes(usage)), usage.inodes(), 0),
      Describe("IA", usage.ia_bytes(), usage.ia_files(), usage.ia_overhead_bytes()),
      Describe("Archive", usage.archive_bytes(), usage.archive_files(),
               usage.archive_overhead_bytes())};
}

}  // namespace openefs::control::api
