#include "control/backup/engine/writer_fence.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/repository/encoding.h"
#include "control/backup/repository/marker_set.h"
#include "control/core/records/draft.h"

namespace openefs::control {
namespace {

using TokenSet = std::set<std::string>;

constexpr char kWriterObjects[] = "writers/";
// A stalled process may write its token late. If the record has dropped it by then, it passes for
// another writer's, which is safe.
constexpr int kRecentWriterTokens = 64;

MarkerSet StoredTokens(const Repository& repository, const std::string& file_system) {
  return {repository, kWriterObjects + file_system + "/"};
}

// The record outlives the store's own, so a store that is detached and set again has one writer.
std::string WriterRecordKey(const Repository& repository, const std::string& file_system) {
  constexpr size_t kFingerprintBytes = 8;
  const std::string store = repository.key().Derive(kWriterObjects, kFingerprintBytes);
  return absl::StrCat("backup-writer/", absl::BytesToHexString(store), "/", file_system);
}

// Call it after the listing, because a token is recorded before it is stored.
absl::StatusOr<TokenSet> ForeignTokens(metadata::RecordStore& records, const Repository& repository,
                                       const std::string& file_system, TokenSet listed) {
  Draft draft(records, /*again=*/false);
  const auto own = draft.Find<pb::WriterTokens>(WriterRecordKey(repository, file_system))
                       .value_or(pb::WriterTokens());
  OPENEFS_RETURN_IF_ERROR(draft.status());
  for (const std::string& token : own.tokens()) listed.erase(token);
  return listed;
}

absl::StatusOr<std::map<std::string, TokenSet>> ForeignTokensByFileSystem(
    metadata::RecordStore& records, const Repository& repository) {
  std::map<std::string, TokenSet> tokens;
  const auto collect = [&](const std::string& name) {
    const std::vector<std::string> parts = absl::StrSplit(name, '/');
    const auto token = ParseObjectId(parts.back());
    if (parts.size() == 3 && IsObjectNamePart(parts[1]) && token.has_value())
      tokens[parts[1]].insert(*token);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(repository.store().List(kWriterObjects, collect));
  for (auto& [file_system, listed] : tokens) {
    OPENEFS_ASSIGN_OR_RETURN(listed, ForeignTokens(records, repository, file_system, listed));
  }
  std::erase_if(tokens, [](const auto& entry) { return entry.second.empty(); });
  return tokens;
}

}  // namespace

absl::Status AnnounceWriter(metadata::RecordStore& records, const Repository& repository,
                            const std::string& file_system) {
  const MarkerSet stored = StoredTokens(repository, file_system);
  OPENEFS_ASSIGN_OR_RETURN(const TokenSet listed, stored.List());
  const std::string key = WriterRecordKey(repository, file_system);
  const std::string token = NewObjectId();
  TokenSet replaced;
  OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
    const auto old = draft.Find<pb::WriterTokens>(key).value_or(pb::WriterTokens());
    pb::WriterTokens record;
    record.add_tokens(token);
    for (const std::string& own : old.tokens()) {
      if (listed.contains(own)) replaced.insert(own);
      if (listed.contains(own) || record.tokens_size() < kRecentWriterTokens)
        record.add_tokens(own);
    }
    draft.Put(key, record);
    return true;
  }));
  OPENEFS_RETURN_IF_ERROR(stored.Add(token));
  return stored.Remove(replaced);
}

absl::Status CheckSoleWriter(metadata::RecordStore& records, const Repository& repository,
                             const std::string& file_system) {
  OPENEFS_ASSIGN_OR_RETURN(const TokenSet listed,
                           StoredTokens(repository, file_system).ListProven());
  OPENEFS_ASSIGN_OR_RETURN(const TokenSet foreign,
                           ForeignTokens(records, repository, file_system, listed));
  if (foreign.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "a clone of this cluster, or the cluster before it went back in time, has backed up " +
      file_system + " to this store; nothing is deleted until `openefs backup take-over`");
}

absl::StatusOr<std::vector<std::string>> FindOtherWriters(metadata::RecordStore& records,
                                                          const Repository& repository) {
  OPENEFS_ASSIGN_OR_RETURN(const auto foreign, ForeignTokensByFileSystem(records, repository));
  std::vector<std::string> file_systems;
  for (const auto& [file_system, tokens] : foreign) file_systems.push_back(file_system);
  return file_systems;
}

absl::Status TakeOverStore(metadata::RecordStore& records, const Repository& repository) {
  OPENEFS_ASSIGN_OR_RETURN(const auto foreign, ForeignTokensByFileSystem(records, repository));
  for (const auto& [file_system, tokens] : foreign) {
    // The new token fences the other writer. A full store needs the takeover to get space again.
    const absl::Status announced = AnnounceWriter(records, repository, file_system);
    if (!absl::IsResourceExhausted(announced)) OPENEFS_RETURN_IF_ERROR(announced);
    OPENEFS_RETURN_IF_ERROR(StoredTokens(repository, file_system).Remove(tokens));
  }
  return absl::OkStatus();
}

absl::Status ForgetWriter(metadata::RecordStore& records, const Repository& repository,
                          const std::string& file_system) {
  const MarkerSet stored = StoredTokens(repository, file_system);
  OPENEFS_ASSIGN_OR_RETURN(TokenSet own, stored.List());
  OPENEFS_ASSIGN_OR_RETURN(const TokenSet foreign,
                           ForeignTokens(records, repository, file_system, own));
  for (const std::string& token : foreign) own.erase(token);
  OPENEFS_RETURN_IF_ERROR(stored.Remove(own));
  return records.Change(metadata::RecordChange().Remove(WriterRecordKey(repository, file_system)))
      .status();
}

}  // namespace openefs::control
