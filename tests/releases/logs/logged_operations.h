// What a leader can put into the log at each feature version, as operations.txt lists it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "proto/metadata.pb.h"

namespace openefs::old_logs {

// The feature versions that releases stored, and that of the release being made.
inline constexpr std::array<uint32_t, 7> kStoredVersions = {1, 10, 27, 28, 29, 30, 31};

// The newest of them that has logs in this folder.
inline constexpr uint32_t kNewestPinnedVersion = 31;

// From this version on, entries bring the rows of unlogged steps.
inline constexpr uint32_t kFirstVersionWithSteps = 6;

inline constexpr uint32_t kNeverLogged = UINT32_MAX;

// The first version of each operation, by its name.
const std::map<std::string, uint32_t>& FirstVersions();

// The name of the operation's field in pb::Operation; empty if it has none.
std::string NameOf(const pb::Operation& operation);

bool MayBeLogged(const pb::SegmentRequest& segment, uint32_t version);

// Whether the operation did what it was asked for.
bool Succeeded(const pb::Operation& operation, const pb::OperationResult& result);

}  // namespace openefs::old_logs
