// How an action changes records: it finds out what there is, decides, and writes down what shall
// be. If others were faster it decides anew, for any number of API servers are asked at once.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/message_lite.h>
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// One attempt. Where the store does not answer there seem to be no records; the attempt has then
// failed, whatever was made of it, so that actions need not ask.
class Draft {
 public:
  Draft(metadata::RecordStore& records, bool again) : records_(records), again_(again) {}

  // Some earlier attempt of the same request was overtaken, or its answer got lost.
  bool again() const { return again_; }

  // Nothing: there is no such record. What was found, or was not there, must still be so when the
  // change is made. What this draft has written down is found as if it were stored.
  template <typename Message>
  std::optional<Message> Find(const std::string& key) {
    return Parse<Message>(FindRecord(key));
  }
  // Of records that hold an id or a key. Empty: there is none.
  std::string FindText(const std::string& key) { return FindRecord(key).value; }

  // Of the stored records, and without consequences for the change. The limits are those of the
  // record store.
  std::vector<metadata::Record> Look(const std::vector<std::string>& keys);
  metadata::RecordStore::Page List(const std::string& prefix, const std::string& after,
                                   uint32_t limit);

  // Whether fewer than `most` records begin with `prefix`.
  bool HasFewer(const std::string& prefix, size_t most);

  template <typename Message>
  std::optional<Message> Parse(const metadata::Record& record) {
    Message message;
    if (record.revision == 0) return std::nullopt;
    if (message.ParseFromString(record.value)) return message;
    Fail(absl::DataLossError("the record " + record.key + " is malformed"));
    return std::nullopt;
  }

  // Equal messages give equal bytes, so a record that stays the same keeps its revision.
  void Put(const std::string& key, const google::protobuf::MessageLite& message);
  void PutText(const std::string& key, std::string text);
  // The same where nothing may be yet.
  void AddText(const std::string& key, std::string text) {
    conditions_.emplace(key, 0);
    PutText(key, std::move(text));
  }
  void Remove(const std::string& key) { Write(key, std::nullopt); }

  // A record whose key contains an id that was drawn for this request.
  template <typename Message>
  void Create(const std::string& key, const Message& message) {
    created_.push_back(key);
    conditions_.emplace(key, 0);
    Put(key, message);
  }
  bool Creates(const std::string& key) const;

  // Work that must not begin before the records are stored. A successful Commit runs it.
  void AfterCommit(std::function<void()> work) { after_commit_.push_back(std::move(work)); }

  // All has happened, or nothing and false: decide anew. FAILED_PRECONDITION: a record would
  // become too large. Otherwise as the record store.
  absl::StatusOr<bool> Commit();
  // An error, if the store did not answer.
  const absl::Status& status() const { return status_; }

 private:
  metadata::Record FindRecord(const std::string& key);
  void Write(const std::string& key, std::optional<std::string> value);
  absl::StatusOr<bool> Store();
  void Fail(absl::Status status);

  metadata::RecordStore& records_;
  const bool again_;
  std::set<std::pair<std::string, uint64_t>> conditions_;      // keys and their revisions
  std::map<std::string, std::optional<std::string>> written_;  // nothing: removed
  std::vector<std::string> order_;                             // of the keys of `written_`
  std::vector<std::string> created_;
  std::vector<std::function<void()>> after_commit_;
  absl::Status status_;
};

// Runs `action` until what it has written down is in place. False from it: nothing shall change.
// `action` may run several times; only what it did last counts. UNAVAILABLE: others were always
// faster. Otherwise as Draft::Commit. Blocks; any thread.
absl::Status Decide(metadata::RecordStore& records, absl::FunctionRef<bool(Draft&)> action);

}  // namespace openefs::control
