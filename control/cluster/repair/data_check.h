// Whether every blob that a file uses has all its fragments: what the background comparison does,
// at once and for the whole cluster.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "control/core/scheduler/job.h"
#include "metadata/client/metadata_client.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

struct DataCheck {
  uint64_t blobs = 0;        // that files use
  uint64_t fragments = 0;    // that data nodes have
  uint64_t lacking = 0;      // blobs with missing or damaged fragments
  uint64_t vacant = 0;       // other blobs, of which no data node holds some place
  uint64_t unreadable = 0;   // of both: too few fragments are left or can be reached
  uint64_t garbage = 0;      // fragments that nothing refers to, or left behind by a move
  uint64_t uncommitted = 0;  // fragments of writes that go on or failed: nobody can tell yet
  std::map<NodeId, uint64_t> missing;    // by node: fragments that it lacks
  std::map<NodeId, uint64_t> unheard;    // by node that gave no answer: blobs it has a part of
  std::set<BlobId> unreadable_blobs;     // the first million
  std::set<uint16_t> unreadable_groups;  // placement groups of which no blob can be read
  pb::ClusterMap map;                    // as of the end
};

// What is found missing is queued for repair; nothing else is changed. An error: no majority of the
// metadata answers.
absl::StatusOr<DataCheck> CheckData(metadata::MetadataClient& client, datastore::BlobClient& blobs,
                                    ConnectDataNode connect);

// The last line: what a person wants to know.
std::string Verdict(const DataCheck& check);

}  // namespace openefs::control
