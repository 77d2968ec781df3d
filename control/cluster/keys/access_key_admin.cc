#include "control/cluster/keys/access_key_admin.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/policy/policy.h"
#include "common/random.h"
#include "common/text.h"
#include "control/core/records/draft.h"
#include "control/web/http/text.h"
#include "metadata/client/each_record.h"
#include "metadata/secrets/access_key_record.h"
#include "metadata/secrets/access_secret.h"

namespace openefs::control {
namespace {

constexpr std::string_view kIdLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr std::string_view kSecretLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
// What needs no quotes, wherever people write it.
constexpr std::string_view kChosenId = "-_";
constexpr std::string_view kChosenSecret = "-_.+/=";
constexpr size_t kIdRandom = 16;      // behind "AKIA"
constexpr size_t kSecretLength = 40;  // as AWS's

// Line ends, indentation and the order of members do not count.
bool IsSamePolicy(const std::string& one, const std::string& other) {
  boost::json::error_code error;
  const boost::json::value parsed = boost::json::parse(one, error);
  return error ? one == other : parsed == boost::json::parse(other, error);
}

// Both alphabets have a power of two of letters, so every one is as likely.
std::string RandomText(std::string_view letters, size_t length) {
  std::string text = SystemRandom::Get()->Bytes(length);
  for (char& c : text) c = letters[static_cast<unsigned char>(c) % letters.size()];
  return text;
}

bool IsMadeOf(std::string_view marks, const std::string& text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [marks](unsigned char c) {
    return absl::ascii_isalnum(c) || marks.find(static_cast<char>(c)) != marks.npos;
  });
}

absl::Status Check(const NewAccessKey& wanted) {
  const bool digits = wanted.account.find_first_not_of("0123456789") == std::string::npos;
  if (wanted.account.size() != 12 || !digits) {
    return absl::InvalidArgumentError("an account is a number of 12 digits");
  }
  if (!IsValidUtf8(wanted.user) || HasControlCharacters(wanted.user)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the user name \"", EscapeUnprintable(wanted.user),
                     "\" must be valid UTF-8 without control characters"));
  }
  constexpr size_t kMaxUserBytes = 64;  // as IAM
  if (wanted.user.empty() || wanted.user.size() > kMaxUserBytes) {
    return absl::InvalidArgumentError("a key needs the name of its user, of at most 64 bytes");
  }
  if (wanted.is_role && (!IsMadeOf("+=,.@_-/", wanted.user) || wanted.user.starts_with('/') ||
                         wanted.user.ends_with('/'))) {
    return absl::InvalidArgumentError(
        "a role is NAME or PATH/NAME, of letters, digits and +=,.@_-");
  }
  if (wanted.policy.empty()) return absl::OkStatus();
  return policy::Policy::Parse(policy::Kind::kIdentity, wanted.policy).status();
}

pb::EfsAccessKey NewKey(const NewAccessKey& wanted, const std::string& id) {
  pb::EfsAccessKey key;
  key.set_id(id);
  key.set_account(wanted.account);
  *(wanted.is_role ? key.mutable_role() : key.mutable_user()) = wanted.user;
  key.set_policy(wanted.policy);
  key.set_created_ms(static_cast<uint64_t>(SystemClock::Get()->WallMs()));
  return key;
}

// Keeps the key with its secret sealed.
absl::StatusOr<pb::EfsAccessKey> Keep(metadata::RecordStore& records, const SealingKey* root,
                                      pb::EfsAccessKey key, const std::string& secret) {
  metadata::PutSecret(root, secret, &key);
  const absl::Status kept = Decide(records, [&](Draft& draft) {
    draft.Put(efs_keys::AccessKey(key.id()), key);
    return true;
  });
  if (!kept.ok()) return kept;
  key.set_secret(secret);
  return key;
}

}  // namespace

absl::StatusOr<pb::EfsAccessKey> MakeAccessKey(metadata::RecordStore& records,
                                               const SealingKey* root, const NewAccessKey& wanted) {
  if (absl::Status checked = Check(wanted); !checked.ok()) return checked;
  return Keep(records, root, NewKey(wanted, RandomAccessKeyId()), RandomAccessSecret());
}

std::string RandomAccessKeyId() { return "AKIA" + RandomText(kIdLetters, kIdRandom); }
std::string RandomAccessSecret() { return RandomText(kSecretLetters, kSecretLength); }

absl::StatusOr<pb::EfsAccessKey> FindOrMakeAccessKey(metadata::RecordStore& records,
                                                     const SealingKey* root,
                                                     const NewAccessKey& wanted) {
  auto keys = ListAccessKeys(records);
  if (!keys.ok()) return keys.status();
  for (pb::EfsAccessKey& key : *keys) {
    const bool is_wanted = (wanted.is_role ? key.role() : key.user()) == wanted.user &&
                           key.account() == wanted.account &&
                           IsSamePolicy(key.policy(), wanted.policy) && !key.disabled();
    if (!is_wanted) continue;
    const auto secret = metadata::SecretOf(root, key);
    if (!secret.ok()) return secret.status();
    key.set_secret(*secret);
    return std::move(key);
  }
  return MakeAccessKey(records, root, wanted);
}

absl::StatusOr<pb::EfsAccessKey> PutAccessKey(metadata::RecordStore& records,
                                              const SealingKey* root, const std::string& id,
                                              const std::string& secret,
                                              const NewAccessKey& wanted) {
  if (absl::Status checked = Check(wanted); !checked.ok()) return checked;
  if (!IsMadeOf(kChosenId, id) || !IsMadeOf(kChosenSecret, secret)) {
    return absl::InvalidArgumentError(
        "an access key has an id of letters, digits, - and _, and a secret of these and . + / =");
  }
  return Keep(records, root, NewKey(wanted, id), secret);
}

absl::StatusOr<std::vector<pb::EfsAccessKey>> ListAccessKeys(metadata::RecordStore& records) {
  std::vector<pb::EfsAccessKey> keys;
  const absl::Status read =
      metadata::ForEachRecord(records, efs_keys::AccessKeys(), [&](const metadata::Record& record) {
        keys.push_back(metadata::ParseAccessKey(record.key, record.value));
        return absl::OkStatus();
      });
  if (!read.ok()) return read;
  return keys;
}

absl::Status RemoveAccessKey(metadata::RecordStore& records, const std::string& id) {
  bool found = false;
  const absl::Status removed = Decide(records, [&](Draft& draft) {
    found = !draft.FindText(efs_keys::AccessKey(id)).empty() || draft.again();
    draft.Remove(efs_keys::AccessKey(id));
    return true;
  });
  if (!removed.ok() || found) return removed;
  return absl::NotFoundError(absl::StrCat("there is no access key ", id));
}

}  // namespace openefs::control
