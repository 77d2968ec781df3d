#include "control/core/resources/master_keys.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "common/policy/arn.h"
#include "control/core/resources/metadata_error.h"
#include "control/web/http/request_id.h"
#include "metadata/secrets/master_key.h"
#include "metadata/secrets/root_key_claim.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr absl::string_view kKey = "key/";  // before the id in an ARN
constexpr size_t kIdLength = 36;            // of a UUID
constexpr size_t kMaxAliasBytes = 256;
constexpr uint32_t kPage = 1'000;

std::string ArnOf(const Network& network, const std::string& account, const std::string& resource) {
  return absl::StrCat("arn:aws:kms:", network.region, ":", account, ":", resource);
}

bool IsId(const std::string& name) {
  return name.size() == kIdLength && name.find_first_not_of("0123456789abcdef-") == name.npos;
}
bool IsAlias(const std::string& name) {
  return name.starts_with("alias/") && name.size() <= kMaxAliasBytes &&
         std::all_of(name.begin(), name.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '/' || c == '_' || c == '-';
         });
}

// The records of its aliases. Each change of them changes the key's record, too.
std::vector<std::string> AliasesOf(Draft& records, const pb::KmsKey& key) {
  std::vector<std::string> found;
  std::string after;
  while (found.size() < key.aliases()) {
    const metadata::RecordStore::Page page =
        records.List(efs_keys::KmsAliases(key.account()), after, kPage);
    for (const metadata::Record& record : page.records) {
      if (record.value == key.id()) found.push_back(record.key);
      after = record.key;
    }
    if (page.end) break;
  }
  return found;
}

}  // namespace

std::optional<ApiError> CheckRootKey(const ApiServices& services, const char* code) {
  if (services.root_key == nullptr) {
    return ApiError{400,
                    code,
                    "This cluster has no root key, so encryption is unavailable: set "
                    "`root_key_file` in the configuration of its roles.",
                    {}};
  }
  const absl::Status claimed = metadata::ClaimForRootKey(services.records, *services.root_key);
  if (claimed.ok()) return std::nullopt;
  if (absl::IsDataLoss(claimed)) return ApiError{400, code, std::string(claimed.message()), {}};
  return ErrorOf(claimed);
}

std::string KeyArn(const Network& network, const std::string& account, const std::string& id) {
  return ArnOf(network, account, absl::StrCat(kKey, id));
}

std::string AliasArn(const Network& network, const std::string& account, const std::string& alias) {
  return ArnOf(network, account, alias);
}

std::string PlainKeyName(const Network& network, const std::string& account,
                         const std::string& name) {
  const auto parts = policy::SplitArn(name);
  if (!parts) return IsId(name) || IsAlias(name) ? name : "";
  const std::string resource(parts->back());
  if (name != ArnOf(network, account, resource)) return "";
  if (IsAlias(resource)) return resource;
  std::string id = absl::StartsWith(resource, kKey) ? resource.substr(kKey.size()) : "";
  return IsId(id) ? id : "";
}

std::optional<pb::KmsKey> FindMasterKey(Draft& records, const Network& network,
                                        const std::string& account, const std::string& name) {
  std::string id = PlainKeyName(network, account, name);
  if (IsAlias(id)) id = records.FindText(efs_keys::KmsAlias(account, id));
  if (id.empty()) return std::nullopt;
  auto key = records.Find<pb::KmsKey>(efs_keys::KmsKey(id));
  if (!key || key->account() != account) return std::nullopt;
  return key;
}

pb::KmsKey MakeMasterKey(const ApiServices& services, const std::string& account,
                         const std::string& id) {
  pb::KmsKey key;
  key.set_id(id);
  key.set_account(account);
  key.set_created_ms(static_cast<uint64_t>(services.clock.WallMs()));
  key.add_materials(metadata::MasterKey::MakeMaterial(*services.root_key, id, 0));
  return key;
}

void AddMasterKey(Draft& records, const pb::KmsKey& key) {
  records.Create(efs_keys::KmsKey(key.id()), key);
  records.PutText(efs_keys::KmsKeyOf(key.account(), key.id()), efs_keys::KmsKey(key.id()));
}

void StoreMasterKey(Draft& records, const pb::KmsKey& key) {
  records.Put(efs_keys::KmsKey(key.id()), key);
}

void ScheduleRotation(int64_t now_ms, pb::KmsKey* key) {
  constexpr uint64_t kMsPerDay = 86'400'000;
  key->set_next_rotation_ms(static_cast<uint64_t>(now_ms) + key->rotation_days() * kMsPerDay);
}

void RemoveMasterKey(Draft& records, const pb::KmsKey& key) {
  for (const std::string& alias : AliasesOf(records, key)) records.Remove(alias);
  records.Remove(efs_keys::KmsKeyOf(key.account(), key.id()));
  records.Remove(efs_keys::KmsKey(key.id()));
}

pb::KmsKey FindOrMakeEfsKey(Draft& records, const ApiServices& services,
                            const std::string& account) {
  if (auto found = FindMasterKey(records, services.network, account, kEfsAlias)) {
    return *std::move(found);
  }
  pb::KmsKey key = MakeMasterKey(services, account, NewRequestId(services.random));
  key.set_description("Protects file systems for which no other key was named");
  key.set_managed(true);
  key.set_aliases(1);
  AddMasterKey(records, key);
  records.PutText(efs_keys::KmsAlias(account, kEfsAlias), key.id());
  return key;
}

}  // namespace openefs::control
