#include "host/kubernetes/pod_bucket.h"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "common/assign_or_return.h"
#include "common/cold_bucket.h"
#include "common/crypto/sha256.h"
#include "common/return_if_error.h"
#include "host/connection/find_root_key.h"
#include "host/stores/bucket_command.h"
#include "host/stores/drain_bucket.h"
#include "host/stores/set_bucket.h"
#include "metadata/secrets/bucket_record.h"

namespace openefs {
namespace {

constexpr char kColdBucketValue[] = "coldBucket";
constexpr char kPodColdBucketKeyFile[] = "/run/openefs/cold-bucket-key/credentials";
// Records of the system group, so that a recovery takes them back together with the bucket's own.
constexpr char kSetByChartKey[] = "chart-bucket/set";        // the digest of the value in effect
constexpr char kDrainByChartKey[] = "chart-bucket/drained";  // the value has asked for a drain

struct WantedBucket {
  BucketSetOptions options;
  std::string digest;  // of the settings, without the keys
  bool drains = false;
};

WantedBucket BucketInValue(const ClusterLocation& cluster, const boost::json::value& value) {
  WantedBucket wanted;
  BucketSetOptions& options = wanted.options;
  options.location = cluster;
  options.store = S3OptionsInValue(kColdBucketValue, value, kPodColdBucketKeyFile);
  options.store.url = TextAt(value, "/url");
  options.read_profile = TextAt(value, "/readProfile");
  options.ia_class = TextAt(value, "/iaClass");
  options.archive_class = TextAt(value, "/archiveClass");
  boost::json::error_code missing;
  const boost::json::value* const drain = value.find_pointer("/drain", missing);
  wanted.drains = drain != nullptr && *drain == true;
  const boost::json::value* const revision = value.find_pointer("/revision", missing);
  boost::json::array settings;
  settings.push_back(revision == nullptr ? boost::json::value(0) : *revision);
  for (const char* member :
       {"/url", "/endpoint", "/region", "/addressing", "/ca", "/iaClass", "/archiveClass"}) {
    settings.emplace_back(TextAt(value, member));
  }
  wanted.digest = Sha256Hex(boost::json::serialize(settings));
  return wanted;
}

// The keys are compared with the sealed ones, because a digest would let a weak secret be guessed.
absl::StatusOr<bool> BucketHasKeys(BucketCommand& command, const BucketSetOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key,
                           FindRootKey(options.location, command.records()));
  OPENEFS_ASSIGN_OR_RETURN(const control::BucketSettings wanted, SettingsOfBucket(options));
  for (const auto& [right, key] : {std::pair(metadata::BucketRight::kWrite, wanted.writer),
                                   std::pair(metadata::BucketRight::kRead, wanted.reader)}) {
    OPENEFS_ASSIGN_OR_RETURN(const pb::BucketAccess present,
                             metadata::ReadBucketAccess(command.records(), root_key.get(), right));
    if (key.access_key() != present.key().access_key() ||
        key.secret_key() != present.key().secret_key())
      return false;
  }
  return true;
}

absl::StatusOr<bool> WasSetByChart(BucketCommand& command, const WantedBucket& wanted) {
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record set, command.records().Read(kSetByChartKey));
  return set.value == wanted.digest;
}

// A `set` that fails may have taken effect, so no value counts as in effect until one succeeds.
absl::Status SetWantedBucket(BucketCommand& command, const WantedBucket& wanted, Remarks& remarks) {
  metadata::RecordStore& records = command.records();
  OPENEFS_ASSIGN_OR_RETURN(const bool is_same, WasSetByChart(command, wanted));
  if (!is_same) {
    OPENEFS_RETURN_IF_ERROR(
        records.Change(metadata::RecordChange().Remove(kSetByChartKey)).status());
  }
  if (const absl::Status set = RunBucketSet(wanted.options, remarks); !set.ok()) {
    return {set.code(), absl::StrReplaceAll(set.message(), {{"run `openefs cluster bucket drain`",
                                                             "set coldBucket.drain=true"}})};
  }
  return records.Change(metadata::RecordChange().Put(kSetByChartKey, wanted.digest)).status();
}

// Of a cluster that has a bucket.
absl::Status SetBucketIfChanged(BucketCommand& command, const WantedBucket& wanted,
                                Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const bool is_same, WasSetByChart(command, wanted));
  OPENEFS_ASSIGN_OR_RETURN(const bool has_keys, BucketHasKeys(command, wanted.options));
  return is_same && has_keys ? absl::OkStatus() : SetWantedBucket(command, wanted, remarks);
}

// A drain may need new keys to get on. If they are refused, it goes on with the old ones.
absl::Status DrainWantedBucket(BucketCommand& command, const WantedBucket& wanted,
                               Remarks& remarks) {
  OPENEFS_RETURN_IF_ERROR(
      command.records().Change(metadata::RecordChange().Put(kDrainByChartKey, "true")).status());
  if (!command.map().has_bucket()) return absl::OkStatus();
  const absl::Status set = wanted.options.store.url.empty()
                               ? absl::OkStatus()
                               : SetBucketIfChanged(command, wanted, remarks);
  OPENEFS_RETURN_IF_ERROR(
      RunBucketDrain({.location = wanted.options.location, .no_wait = true}, remarks));
  return set;
}

absl::Status UseWantedBucket(BucketCommand& command, const WantedBucket& wanted, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record drain, command.records().Read(kDrainByChartKey));
  const bool was_drained_by_chart = drain.revision != 0;
  if (UsesBucket(command.map())) {
    OPENEFS_RETURN_IF_ERROR(SetBucketIfChanged(command, wanted, remarks));
  } else {
    OPENEFS_ASSIGN_OR_RETURN(const bool is_same, WasSetByChart(command, wanted));
    if (is_same && !was_drained_by_chart) {
      return absl::FailedPreconditionError(
          "`openefs cluster bucket drain` has ended the bucket's use. Set coldBucket.drain=true, "
          "or raise coldBucket.revision to use it again");
    }
    OPENEFS_RETURN_IF_ERROR(SetWantedBucket(command, wanted, remarks));
  }
  if (!was_drained_by_chart) return absl::OkStatus();
  return command.records().Change(metadata::RecordChange().Remove(kDrainByChartKey)).status();
}

absl::Status ApplyColdBucketValue(const ClusterLocation& cluster, const boost::json::value& value,
                                  Remarks& remarks) {
  const WantedBucket wanted = BucketInValue(cluster, value);
  if (wanted.options.store.url.empty() && !wanted.drains) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const auto command, BucketCommand::Connect(cluster));
  return wanted.drains ? DrainWantedBucket(*command, wanted, remarks)
                       : UseWantedBucket(*command, wanted, remarks);
}

}  // namespace

ChartValue ColdBucketValue() {
  return {kColdBucketValue, {kPodColdBucketKeyFile}, &ApplyColdBucketValue};
}

}  // namespace openefs
