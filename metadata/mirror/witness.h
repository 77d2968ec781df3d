// Every data disk of a sole voter's host records how far the node has got, in the file WITNESS of
// its mirror's directory. So any one of them can refuse an older image of the node's disk.
//
// The record has the node's newest stamp (replication/node/rebuild/disk_history.h), as a peer would
// keep it. It is renewed every few seconds.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "metadata/mirror/node_files.h"
#include "proto/mirror.pb.h"

namespace openefs::metadata {

// Whether the disk of `node.mirror_directory` is mounted, and belongs to this cluster.
bool HasMirrorDisk(const NodeFiles& node);

// Nothing: there is none, or it is damaged or about another node.
std::optional<pb::MetadataWitness> ReadWitness(const NodeFiles& node);
absl::Status WriteWitness(const NodeFiles& node, const pb::MetadataWitness& witness);

// Whether the witness has seen a state that the node's directory does not continue.
bool HasSeenMore(const pb::MetadataWitness& witness, const NodeFiles& node);

// The refusal of a node about which the disk of `node.mirror_directory` knows more.
absl::Status OutdatedError(const NodeFiles& node);

// Whether the node has left a witness on another file system than its own. It then starts only
// with a data disk.
bool ExpectsWitness(const NodeFiles& node);
absl::Status SetExpectsWitness(const NodeFiles& node, bool expects);

}  // namespace openefs::metadata
