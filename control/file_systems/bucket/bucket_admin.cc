#include "control/file_systems/bucket/bucket_admin.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/crypto/sha256.h"
#include "common/hex.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/core/records/typed_records.h"
#include "control/core/scheduler/fence.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/object_comparison.h"
#include "control/file_systems/bucket/object_format.h"
#include "control/web/object_store/rule_notices.h"
#include "control/web/object_store/s3_lifecycle.h"
#include "metadata/secrets/bucket_record.h"

namespace openefs::control {
namespace {

constexpr size_t kBucketIdBytes = 16;
constexpr size_t kMostNamedObjects = 1'000'000;

// It follows from a secret that the cluster has had from its beginning, so no recovery loses it.
std::string ObjectKeyOf(const pb::ClusterState& state) {
  return HexToBytes(Sha256Hex("openefs bucket objects " + state.secrets().handle_key()));
}

absl::Status Explain(const std::string& what, const absl::Status& status) {
  if (status.ok()) return status;
  return absl::FailedPreconditionError(absl::StrCat(what, ": ", status.message()));
}

absl::Status CheckSettings(const BucketSettings& settings) {
  const pb::BucketRecord& bucket = settings.bucket;
  for (const std::string& text :
       {bucket.location().url(), bucket.location().ca_pem(), settings.writer.access_key(),
        settings.writer.secret_key(), settings.reader.access_key(), settings.reader.secret_key()}) {
    if (!IsValidUtf8(text))
      return absl::InvalidArgumentError("the bucket's address, CA file and keys must be UTF-8");
  }
  for (const std::string& name : {bucket.ia_class(), bucket.archive_class()}) {
    if (name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.") != std::string::npos)
      return absl::InvalidArgumentError(name + " is not an S3 storage class, such as STANDARD_IA");
    if (IsOfflineClass(name))
      return absl::InvalidArgumentError("objects in " + name + " cannot be read without a restore");
  }
  return absl::OkStatus();
}

// The stored one, or a new one that is still to be stored.
absl::StatusOr<pb::BucketConfig> FindConfig(const Bucket& bucket, const std::string& url,
                                            const std::string& cluster_id) {
  absl::StatusOr<pb::BucketConfig> config = bucket.ReadConfig();
  if (config.ok() && config->cluster_id() != cluster_id) {
    return absl::FailedPreconditionError(
        url + " holds the cold data of another cluster: choose another prefix");
  }
  if (config.ok()) return config;
  if (!absl::IsNotFound(config.status())) return Explain("cannot read " + url, config.status());
  pb::BucketConfig made;
  made.set_format(kBucketFormat);
  made.set_cluster_id(cluster_id);
  return made;
}

// The reader must hear that an object is missing. Amazon denies that to a key that cannot list.
absl::Status TryRequests(const Bucket& writer, const Bucket& reader, uint64_t now_ms) {
  const std::string content = "openefs tries its rights";
  const auto length = static_cast<uint32_t>(content.size());
  for (const uint16_t group : kBucketGroups) {
    const BlobId id = BlobId::Make(group, now_ms, SystemRandom::Get()->Next64());
    OPENEFS_RETURN_IF_ERROR(Explain("cannot write objects", writer.Put(id, content)));
    const absl::Status read = reader.Read(id, length, 0, length).status();
    const auto listed = writer.ListAfter({id.high, id.low - 1}, 1);
    OPENEFS_RETURN_IF_ERROR(
        Explain("cannot delete objects", writer.store().Delete(ObjectName(id))));
    OPENEFS_RETURN_IF_ERROR(Explain("the key for reading cannot read objects", read));
    OPENEFS_RETURN_IF_ERROR(Explain("cannot list objects", listed.status()));
    if (listed->empty() || listed->front().id != id)
      return absl::FailedPreconditionError("the server's listings lack new objects");
    const absl::Status missing = reader.store().Get(ObjectName(id), 0, 1).status();
    if (missing.ok()) return absl::FailedPreconditionError("the server returns deleted objects");
    if (!absl::IsNotFound(missing))
      return Explain("the key for reading needs s3:ListBucket, to find missing objects", missing);
  }
  return absl::OkStatus();
}

// Uploads that the present server has proven so far are committed before this returns, or never.
absl::Status FenceUploads(JobContext& context) {
  const pb::Bucket present = context.cluster->map().bucket();
  OPENEFS_RETURN_IF_ERROR(
      ChangeBucket(context.metadata, context.signal, present,
                   present.draining() ? pb::SetBucket::DRAIN : pb::SetBucket::USE));
  OPENEFS_RETURN_IF_ERROR(TakeNewestState(context).status());
  return FenceBucketWriters(context, NamespaceGroups(*context.cluster));
}

// A bucket with files' data can be given another address only if that has the data too.
absl::Status CheckHasAllObjects(JobContext& context, const Bucket& bucket, const std::string& url) {
  ObjectComparison comparison;
  while (true) {
    OPENEFS_ASSIGN_OR_RETURN(const auto stretch, comparison.Next(context, bucket));
    if (!stretch.has_value()) return absl::OkStatus();
    if (!stretch->archived.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat(url, " has archived objects that files use, such as ",
                       ObjectName(stretch->archived.front()), ": restore them first"));
    }
    if (stretch->damaged.empty()) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        url, " lacks objects that files use, such as ", ObjectName(stretch->damaged.front()),
        ". If they are lost for good, add --accept-lost-objects"));
  }
}

// A bucket that files use is never replaced.
absl::StatusOr<std::string> ChooseBucketId(JobContext& context, const pb::BucketConfig& stored,
                                           const std::optional<pb::BucketRecord>& present,
                                           const BucketSettings& settings) {
  const pb::StoreLocation& wanted = settings.bucket.location();
  if (present.has_value()) {
    const bool is_same = stored.id().empty() ? present->location().endpoint() == wanted.endpoint()
                                             : stored.id() == present->id();
    if (!is_same || present->location().url() != wanted.url()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the cold data is in ", present->location().url(), " at ", present->location().endpoint(),
          ": run `openefs cluster bucket drain` first"));
    }
  }
  if (!stored.id().empty()) return stored.id();
  // Readers wait for a bucket without a config. A new one makes its missing objects count as lost.
  OPENEFS_ASSIGN_OR_RETURN(const pb::ObjectCount live, CountLiveObjects(context));
  if (live.objects() > 0 && !settings.accepts_lost_objects) {
    return absl::FailedPreconditionError(absl::StrCat(
        "files have ", live.objects(), " objects in a bucket, but ", wanted.url(), " lacks ",
        kBucketConfig, ": it was emptied, or is the wrong one. If they are lost for good, add ",
        "--accept-lost-objects"));
  }
  return present.has_value() ? present->id()
                             : absl::BytesToHexString(SystemRandom::Get()->Bytes(kBucketIdBytes));
}

// Makes the server that answers now the right one. Returns its mark, with the count of proofs that
// must still hold when that is recorded. Unset: it is the right one already.
absl::StatusOr<std::optional<pb::StoreMark>> AdoptServer(
    JobContext& context, const Bucket& bucket, const std::optional<pb::BucketRecord>& present,
    const BucketSettings& settings) {
  if (present.has_value() && bucket.IsAt(*present)) {
    const absl::Status current = bucket.marks().CheckAllPlaces();
    if (current.ok()) return std::nullopt;
    if (!LacksMark(current)) return current;
  }
  OPENEFS_ASSIGN_OR_RETURN(pb::StoreMark mark, bucket.marks().ReadRecord());
  if (present.has_value()) OPENEFS_RETURN_IF_ERROR(FenceUploads(context));
  if (!settings.accepts_lost_objects)
    OPENEFS_RETURN_IF_ERROR(CheckHasAllObjects(context, bucket, settings.bucket.location().url()));
  OPENEFS_ASSIGN_OR_RETURN(*mark.mutable_name(), bucket.marks().Begin());
  return mark;
}

// ABORTED: the old server has got objects that were not compared.
absl::Status RegisterBucket(metadata::RecordStore& records, const pb::BucketRecord& record,
                            const std::optional<pb::StoreMark>& mark, uint64_t now_ms) {
  bool has_uploads = false;
  OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
    // At the same address, the control nodes may have taken up the new marks already.
    const auto old = draft.Find<pb::StoreMark>(bucket_keys::kMark).value_or(pb::StoreMark());
    const bool is_newer = mark.has_value() && IsNewerMark(mark->name(), old.name());
    has_uploads = is_newer && old.proofs() != mark->proofs();
    if (has_uploads) return false;
    if (is_newer) draft.Put(bucket_keys::kMark, *mark);
    draft.Put(bucket_keys::kRecord, record);
    pb::BucketSweep sweep =
        draft.Find<pb::BucketSweep>(bucket_keys::kSweep).value_or(pb::BucketSweep());
    if (sweep.bucket_id() == record.id()) {
      sweep.mutable_listing()->clear_expiry_rule();
      sweep.mutable_listing()->clear_time_ms();  // the next one is due at once
    } else {
      pb::BucketUse use;
      use.set_since_ms(now_ms);
      draft.Put(bucket_keys::kUse, use);
      sweep.Clear();
      sweep.set_bucket_id(record.id());
    }
    draft.Put(bucket_keys::kSweep, sweep);
    return true;
  }));
  if (!has_uploads) return absl::OkStatus();
  return absl::AbortedError(
      "files have moved to the present server meanwhile: copy its new objects, and try again");
}

// Returns what could not be checked, or only costs money.
absl::StatusOr<std::vector<std::string>> CheckBucketRules(ObjectStore& store) {
  return NoticesOnRules({.expiry = store.DescribeExpiry(kColdObjects),
                         .keeps_deleted = store.KeepsDeletedObjects(kDataObjects).value_or(false),
                         .destroyed = "files",
                         .deleted = "objects"});
}

}  // namespace

absl::StatusOr<std::vector<std::string>> SetBucket(JobContext& context, const SealingKey* root_key,
                                                   const BucketSettings& settings,
                                                   const BucketOptions& options) {
  OPENEFS_RETURN_IF_ERROR(CheckSettings(settings));
  const pb::ClusterState state = *context.cluster;  // a fence replaces the context's
  const pb::StoreLocation& location = settings.bucket.location();
  metadata::RecordStore records(&context.metadata, context.signal);
  std::optional<pb::BucketRecord> present;
  if (state.map().has_bucket()) {
    OPENEFS_ASSIGN_OR_RETURN(present, ReadTyped<pb::BucketRecord>(records, bucket_keys::kRecord));
  }
  pb::BucketAccess access;
  *access.mutable_bucket() = settings.bucket;
  access.set_object_key(ObjectKeyOf(state));
  BucketOptions on_trial = options;
  on_trial.is_on_trial = true;
  const auto connect = [&](const pb::S3Key& key) {
    *access.mutable_key() = key;
    return Bucket::Connect(access, &context.metadata, on_trial);
  };
  OPENEFS_ASSIGN_OR_RETURN(Bucket writer, connect(settings.writer));
  OPENEFS_ASSIGN_OR_RETURN(
      pb::BucketConfig config,
      FindConfig(writer, location.url(), absl::BytesToHexString(state.map().cluster_id())));
  OPENEFS_ASSIGN_OR_RETURN(*access.mutable_bucket()->mutable_id(),
                           ChooseBucketId(context, config, present, settings));
  OPENEFS_ASSIGN_OR_RETURN(writer, connect(settings.writer));
  OPENEFS_ASSIGN_OR_RETURN(const Bucket reader, connect(settings.reader));

  OPENEFS_ASSIGN_OR_RETURN(std::vector<std::string> notices, CheckBucketRules(writer.store()));
  OPENEFS_RETURN_IF_ERROR(TryRequests(writer, reader, state.time_ms()));
  if (config.id().empty()) {
    config.set_id(writer.id());
    OPENEFS_RETURN_IF_ERROR(Explain(
        "cannot write objects", writer.store().Create(kBucketConfig, config.SerializeAsString())));
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto mark, AdoptServer(context, writer, present, settings));

  pb::BucketSecrets secrets;
  secrets.set_object_key(access.object_key());
  *secrets.mutable_writer() = settings.writer;
  *secrets.mutable_reader() = settings.reader;
  metadata::SealBucketSecrets(root_key, secrets, access.mutable_bucket());
  const absl::Status registered = RegisterBucket(records, access.bucket(), mark, state.time_ms());
  if (absl::IsAborted(registered) && mark.has_value()) writer.marks().Abandon(mark->name());
  OPENEFS_RETURN_IF_ERROR(registered);
  OPENEFS_RETURN_IF_ERROR(ChangeBucket(context.metadata, context.signal,
                                       context.cluster->map().bucket(), pb::SetBucket::USE));
  return notices;
}

absl::StatusOr<ObjectCheck> CheckObjects(JobContext& context, const Bucket& bucket,
                                         bool downloads) {
  OPENEFS_RETURN_IF_ERROR(bucket.CheckIdentity());
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const auto use, ReadTyped<pb::BucketUse>(records, bucket_keys::kUse));
  std::set<BlobId> reported;
  for (const pb::BlobId& id : use.damaged()) reported.insert(FromProto(id));
  for (const pb::BlobId& id : use.archived()) reported.insert(FromProto(id));
  ObjectCheck check;
  ObjectComparison comparison;
  while (true) {
    OPENEFS_ASSIGN_OR_RETURN(auto stretch, comparison.Next(context, bucket));
    if (!stretch.has_value()) break;
    for (const auto& [id, length] : stretch->live) CountObject(ObjectBytes(length), &check.live);
    for (const auto& object : stretch->unused) CountObject(object.bytes, &check.unused);
    std::erase_if(stretch->live, [&](const ObjectStretch::Live& object) {
      return (!downloads && !reported.contains(object.id)) ||
             std::ranges::binary_search(stretch->damaged, object.id) ||
             std::ranges::binary_search(stretch->archived, object.id);
    });
    OPENEFS_RETURN_IF_ERROR(
        FindUnreadableObjects(bucket, stretch->live, /*whole=*/true, &*stretch));
    if (check.damaged.size() + check.archived.size() >= kMostNamedObjects) continue;
    check.damaged.insert(stretch->damaged.begin(), stretch->damaged.end());
    check.archived.insert(stretch->archived.begin(), stretch->archived.end());
  }
  std::erase_if(reported, [&](BlobId id) {
    return check.damaged.contains(id) || check.archived.contains(id);
  });
  OPENEFS_RETURN_IF_ERROR(ForgetDamage(records, {reported.begin(), reported.end()}));
  UseReport report{.damaged = {check.damaged.begin(), check.damaged.end()},
                   .archived = {check.archived.begin(), check.archived.end()}};
  report.damaged.resize(std::min<size_t>(report.damaged.size(), kMostDamagedObjects));
  report.archived.resize(std::min<size_t>(report.archived.size(), kMostDamagedObjects));
  OPENEFS_RETURN_IF_ERROR(ReportBucketUse(records, bucket.meter(), report));
  return check;
}

}  // namespace openefs::control
