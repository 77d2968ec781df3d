// Quotas that the tags of a file system or an access point define, for tools that know only the
// API of EFS. Such a quota names its resource, and follows its tags.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "metadata/client/shards/quota_admin.h"
#include "proto/efs.pb.h"

namespace openefs::control {

inline constexpr char kQuotaBytesTag[] = "openefs:quota-bytes";
inline constexpr char kQuotaFilesTag[] = "openefs:quota-files";

inline bool IsQuotaTag(const std::string& key) {
  return key == kQuotaBytesTag || key == kQuotaFilesTag;
}

// In each dimension; 0 is no limit.
pb::QuotaAmount LowerLimit(const pb::QuotaAmount& a, const pb::QuotaAmount& b);

// A value that does not parse sets no limit; the API accepts none.
pb::QuotaAmount LimitOfTags(const google::protobuf::RepeatedPtrField<pb::EfsTag>& tags);

// The id of the resource whose tags define the quota. Empty: none does, or the quota came from
// another file system with a backup or a replication.
std::string TaggedResourceOf(const std::string& file_system, const pb::QuotaRecord& quota);

struct TaggedQuota {
  std::string path;
  pb::QuotaAmount limit;
};
using TaggedQuotas = std::map<std::string, TaggedQuota>;  // by resource id

// Puts and deletes quotas until they agree with the tags, which must have been read after `quotas`.
// Of several limits for one directory the lowest wins. True: something has changed. Blocks.
absl::StatusOr<bool> ReconcileQuotaTags(metadata::MetadataClient& client,
                                        const std::shared_ptr<StopSignal>& signal,
                                        const pb::EfsFileSystem& file_system,
                                        const TaggedQuotas& tagged,
                                        const std::vector<metadata::QuotaSummary>& quotas);

// Creates the directory of a tagged access point and its quota, so that the limit holds from the
// first mount on. Whatever fails is left to the job.
absl::Status ApplyQuotaTags(metadata::MetadataClient& client, FileSystemId fs,
                            const pb::EfsAccessPoint& access_point);

// Gives a file system that is not available yet the quota of its tags. False: counting goes on, so
// call it again. Blocks.
absl::StatusOr<bool> EnforceQuotaTags(metadata::MetadataClient& client,
                                      const std::shared_ptr<StopSignal>& signal,
                                      const pb::EfsFileSystem& file_system);

// Takes the steps that complete a change of a small quota, and leaves the rest to the job.
void AdvanceQuotaBriefly(metadata::QuotaAdmin& admin, const pb::QuotaId& id);

}  // namespace openefs::control
