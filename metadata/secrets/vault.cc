#include "metadata/secrets/vault.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "metadata/client/record_store.h"
#include "metadata/secrets/access_key_record.h"
#include "metadata/secrets/access_secret.h"
#include "metadata/secrets/bucket_record.h"
#include "metadata/secrets/cluster_authority.h"
#include "metadata/secrets/own_kms.h"
#include "proto/efs_keys.h"

namespace openefs::metadata {
namespace {

// Nothing: there is no such record.
template <typename Message>
absl::StatusOr<std::optional<Message>> Read(RecordStore& records, const std::string& key) {
  const absl::StatusOr<Record> record = records.Read(key);
  if (!record.ok()) return record.status();
  if (record->revision == 0) return std::nullopt;
  Message message;
  if (!message.ParseFromString(record->value)) return absl::InternalError(key + " is malformed");
  return message;
}

absl::StatusOr<pb::VaultReply> OpenDataKey(RecordStore& records, const SealingKey* root_key,
                                           const pb::VaultRequest::OpenDataKey& asked) {
  const auto found =
      Read<pb::EfsFileSystem>(records, efs_keys::FileSystem(asked.account(), asked.file_system()));
  if (!found.ok()) return found.status();
  const pb::EfsFileSystem file_system = found->value_or(pb::EfsFileSystem());
  const auto versions = static_cast<uint32_t>(file_system.data_keys_size());
  if (asked.version() >= versions || !file_system.kms().empty()) {
    return absl::NotFoundError(absl::StrCat("this cluster has no data key ", asked.version(),
                                            " of ", asked.file_system()));
  }
  const auto master = Read<pb::KmsKey>(records, efs_keys::KmsKey(file_system.master_key()));
  if (!master.ok()) return master.status();
  OwnKms kms(root_key, [&](const std::string&) { return *master; });
  absl::StatusOr<std::string> key = kms.OpenDataKey(file_system, static_cast<int>(asked.version()));
  if (!key.ok()) return key.status();
  pb::VaultReply reply;
  reply.set_data_key(*std::move(key));
  return reply;
}

absl::StatusOr<pb::VaultReply> CheckSignature(RecordStore& records, const SealingKey* root_key,
                                              const pb::SignedRequest& asked) {
  const std::string name = efs_keys::AccessKey(asked.access_key());
  const absl::StatusOr<Record> record = records.Read(name);
  if (!record.ok()) return record.status();
  const pb::EfsAccessKey key = ParseAccessKey(name, record->value);
  pb::VaultReply reply;
  reply.set_signature_holds(false);
  if (record->revision == 0 || key.disabled()) return reply;
  const absl::StatusOr<std::string> secret = SecretOf(root_key, key);
  if (!secret.ok()) return secret.status();
  reply.set_signature_holds(IsSignedWith(*secret, asked));
  return reply;
}

absl::StatusOr<pb::VaultReply> CertifyServer(RecordStore& records, const SealingKey* root_key,
                                             const pb::VaultRequest::CertifyServer& asked) {
  const absl::StatusOr<tls::Credential> authority = ClusterAuthority(records, root_key);
  if (!authority.ok()) return authority.status();
  // Either host's clock may be behind.
  const int64_t own_end_s = SystemClock::Get()->WallMs() / 1000 + tls::kServerCertificateSeconds;
  const int64_t end_s = asked.end_s() == 0 ? 0 : std::max(asked.end_s(), own_end_s);
  const tls::ServerUse use = asked.rpc_only() ? tls::ServerUse::kRpcOnly : tls::ServerUse::kAny;
  absl::StatusOr<std::string> certificate =
      tls::CertifyServer(*authority, {asked.names().begin(), asked.names().end()},
                         asked.certificate_request(), end_s, use);
  if (!certificate.ok()) return certificate.status();
  pb::VaultReply reply;
  reply.set_certificate(*std::move(certificate));
  return reply;
}

absl::StatusOr<pb::VaultReply> OpenBucket(RecordStore& records, const SealingKey* root_key) {
  absl::StatusOr<pb::BucketAccess> access = ReadBucketAccess(records, root_key, BucketRight::kRead);
  if (!access.ok()) return access.status();
  pb::VaultReply reply;
  *reply.mutable_bucket() = *std::move(access);
  return reply;
}

class DirectVault final : public Vault {
 public:
  DirectVault(MetadataClient* client, RootKeyPtr root_key)
      : client_(client), root_key_(std::move(root_key)) {}

  absl::StatusOr<pb::VaultReply> Ask(const pb::VaultRequest& request,
                                     const std::shared_ptr<StopSignal>& signal) override {
    if (signal->Stopped()) return absl::CancelledError("stopping");
    RecordStore records(client_, signal);
    switch (request.what_case()) {
      case pb::VaultRequest::kOpenDataKey:
        return OpenDataKey(records, root_key_.get(), request.open_data_key());
      case pb::VaultRequest::kCheckSignature:
        return CheckSignature(records, root_key_.get(), request.check_signature());
      case pb::VaultRequest::kCertifyServer:
        return CertifyServer(records, root_key_.get(), request.certify_server());
      case pb::VaultRequest::kOpenBucket:
        return OpenBucket(records, root_key_.get());
      case pb::VaultRequest::WHAT_NOT_SET:
        break;
    }
    return absl::InvalidArgumentError("unknown vault request");
  }

 private:
  MetadataClient* const client_;
  const RootKeyPtr root_key_;
};

}  // namespace

VaultPtr MakeVault(MetadataClient* client, RootKeyPtr root_key) {
  return std::make_shared<DirectVault>(client, std::move(root_key));
}

}  // namespace openefs::metadata
