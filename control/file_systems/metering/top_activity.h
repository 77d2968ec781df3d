// The busiest clients, users and directories, from what the front-ends tell of them.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "common/metering/latency_buckets.h"
#include "metadata/client/metadata_client.h"
#include "proto/meter.pb.h"

namespace openefs::control {

// People read these lists.
inline constexpr size_t kMaxTopRows = 100;

// All numbers are per second. A directory has only `requests` and `metered_bytes`.
struct TopRow {
  FileSystemId fs_id = 0;
  std::string name;  // a client's address, or a directory's path; empty: not known
  std::string access_point;
  double requests = 0;
  double metered_bytes = 0;
  double read_bytes = 0;
  double written_bytes = 0;
  double request_us = 0;
  double waited_us = 0;
  metering::LatencyBuckets latencies = {};
  uint32_t uid = 0;  // of a user
};

// All lists are ordered by metered bytes. The directories are estimated from samples, and finding
// their paths blocks.
std::vector<TopRow> TopClients(const std::vector<pb::Activity>& activities);
std::vector<TopRow> TopUsers(const std::vector<pb::Activity>& activities);
std::vector<TopRow> TopDirectories(metadata::MetadataClient& client,
                                   const std::vector<pb::Activity>& activities);

// Blocks. An unknown path is empty.
std::map<InodeId, std::string> FindDirectoryPaths(metadata::MetadataClient& client, FileSystemId fs,
                                                  const std::vector<InodeId>& directories);

}  // namespace openefs::control
