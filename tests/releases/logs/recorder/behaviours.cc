#include "tests/releases/logs/recorder/behaviours.h"

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/crc64.h"
#include "metadata/schema/keys.h"
#include "tests/releases/logs/logged_operations.h"
#include "tests/releases/logs/replayer.h"

namespace openefs::old_logs {
namespace {

// What a behaviour is worth. logs_test.cc requires those of the first kind.
constexpr uint32_t kRequired = 100'000;
constexpr uint32_t kLongWork = 1'500;
constexpr uint32_t kOfOneVersion = 60;
constexpr uint32_t kAnswerOrRow = 20;
constexpr uint32_t kDetail = 2;

// Beyond so many entries a log is only of use if it prepares long work.
constexpr int kUsualEntries = 700;
constexpr uint64_t kRowsOfLongWork = 1'000;

// Adds the paths of the fields that are set, with the values of enums.
void AddFields(const google::protobuf::Message& message, const std::string& path,
               std::set<std::string>* paths) {
  const auto* reflection = message.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection->ListFields(message, &fields);
  for (const auto* field : fields) {
    std::string name = absl::StrCat(path, ".", field->number());
    if (field->message_type() != nullptr) {
      AddFields(field->is_repeated() ? reflection->GetRepeatedMessage(message, field, 0)
                                     : reflection->GetMessage(message, field),
                name, paths);
    } else if (field->enum_type() != nullptr && !field->is_repeated()) {
      absl::StrAppend(&name, "=", reflection->GetEnumValue(message, field));
    }
    paths->insert(std::move(name));
  }
}

std::string KindOfRow(const metadata::Change& row) {
  if (row.first.size() < metadata::kKeyPrefixBytes) return "short";
  return absl::StrCat(row.second ? "put " : "delete ",
                      static_cast<int>(metadata::TagOf(row.first)));
}

// The operations that ran, without those that only find a file, and how the last one ended.
std::string Subject(const Trial& trial) {
  if (trial.responses.size() != 1) return trial.responses.empty() ? "no segment" : "several";
  const pb::SegmentRequest& segment = trial.entry.segments(0);
  const auto& results = trial.responses[0].results();
  std::string subject = segment.slot().checksum() != 0 ? "4.0 " : "";
  if (segment.has_travel()) subject += "travelling ";
  std::string last;
  for (const pb::Operation& operation : segment.operations()) {
    const auto kind = operation.kind_case();
    if (kind > pb::Operation::kAccess || last.empty()) last = NameOf(operation);
  }
  return absl::StrCat(subject, last, " ", results.empty() ? -1 : results.rbegin()->error());
}

// The kinds of rows and the answers in which two runs of an entry differ. Empty: in none.
std::string Contrast(const Trial& one, const Trial& other) {
  std::set<metadata::Change> rows(one.writes.begin(), one.writes.end());
  for (const metadata::Change& row : other.writes) {
    if (rows.erase(row) == 0) rows.insert(row);
  }
  std::set<std::string> kinds;
  for (const metadata::Change& row : rows) kinds.insert(KindOfRow(row));
  if (DigestOfAnswers(one.responses) != DigestOfAnswers(other.responses)) {
    kinds.insert(Subject(other));
  }
  if (kinds.empty() && one.rows != other.rows) return "reads";
  return absl::StrJoin(kinds, ",");
}

class Surveyor {
 public:
  explicit Surveyor(GroupId group) : replayer_(group) {}

  void Apply(const Entry& entry) {
    version_ = replayer_.version();
    replayer_.Plant(entry);
    const Trial trial = replayer_.Try(entry, version_);
    ++entries_;
    cost_ += 40 + trial.rows + entry.ByteSizeLong() / 8;
    const std::string subject = Subject(trial);
    if (raised_from_ == 0) {
      NoteEntry(entry, trial, subject);
      NoteOtherVersions(entry, trial, subject);
      for (int i = 0; i < trial.entry.segments_size(); ++i) {
        NoteSegment(trial.entry.segments(i), trial.responses[i]);
      }
    } else {
      Note(kRequired, "raised from ", raised_from_);
      Note(kAnswerOrRow / 2, "raised from ", raised_from_, subject);
    }
    replayer_.Apply(entry, trial);
    if (entries_ > 1 && replayer_.version() != version_) raised_from_ = version_;
  }

  std::vector<Sighting> sightings;

 private:
  template <typename... Words>
  void Note(uint32_t worth, const Words&... words) {
    const uint64_t behaviour = Crc64(absl::StrCat(version_, " ", words...));
    if (seen_.insert(behaviour).second) sightings.push_back({behaviour, worth, entries_, cost_});
  }

  void NoteEntry(const Entry& entry, const Trial& trial, const std::string& subject) {
    if (entry.recovered()) Note(kRequired, "recovered");
    if (entry.data().empty()) Note(kRequired, "new term");
    if (trial.responses.size() > 1) Note(kRequired, "several segments");
    if (trial.entry.unlogged().rows_size() > 0) Note(kRequired, "steps");
    const bool pauses = trial.responses.size() == 1 && trial.responses[0].results().empty();
    if (pauses && entry.entry_rows() == 0 && !trial.writes.empty()) {
      Note(kRequired, "pause");
      Note(kLongWork, "pause ", subject);
    }
    if (trial.rows >= kRowsOfLongWork) Note(kLongWork / 4, "long ", subject);
    Note(kAnswerOrRow, subject);
    const bool is_alone = trial.responses.size() <= 1 && !trial.entry.has_unlogged();
    if (is_alone) {
      Note(kDetail, subject, " rows ",
           trial.rows < 48 ? trial.rows : 48 + std::bit_width(trial.rows));
    }
    for (const metadata::Change& row : trial.writes) Note(kAnswerOrRow, subject, KindOfRow(row));
  }

  // An entry that another version would apply differently pins a gate.
  void NoteOtherVersions(const Entry& entry, const Trial& trial, const std::string& subject) {
    const auto at = std::ranges::find(kStoredVersions, version_) - kStoredVersions.begin();
    for (const auto place : {at - 1, at + 1}) {
      if (place < 0 || place == std::ssize(kStoredVersions)) continue;
      const uint32_t other = kStoredVersions.at(place);
      const std::string contrast = Contrast(trial, replayer_.Try(entry, other));
      if (contrast.empty()) continue;
      Note(subject == "several" ? kDetail : kOfOneVersion, subject, " unlike ", other, contrast);
    }
  }

  void NoteSegment(const pb::SegmentRequest& segment, const pb::SegmentResponse& response) {
    for (int i = 0; i < std::min(segment.operations_size(), response.results_size()); ++i) {
      const pb::Operation& operation = segment.operations(i);
      const pb::OperationResult& result = response.results(i);
      const std::string name = NameOf(operation);
      const bool succeeded = Succeeded(operation, result);
      Note(succeeded ? kRequired : kAnswerOrRow, name, " ends with ",
           succeeded ? 0 : result.error());
      if (!succeeded || operation.kind_case() <= pb::Operation::kLookup) continue;
      std::set<std::string> fields;
      AddFields(operation, "request", &fields);
      AddFields(result, "result", &fields);
      for (const std::string& field : fields) Note(kAnswerOrRow, name, field);
    }
  }

  Replayer replayer_;
  uint32_t version_ = 0;
  uint32_t raised_from_ = 0;
  uint32_t entries_ = 0;
  uint64_t cost_ = 0;
  absl::flat_hash_set<uint64_t> seen_;
};

}  // namespace

std::vector<Sighting> Survey(const Log& log) {
  Surveyor surveyor(log.group());
  for (const Entry& entry : log.entries()) surveyor.Apply(entry);
  return std::move(surveyor.sightings);
}

int UsefulEntries(const Log& log) {
  int useful = std::min(log.entries_size(), kUsualEntries);
  if (useful == log.entries_size()) return useful;
  Replayer replayer(log.group());
  std::map<std::string, int> long_entries;
  for (int i = 0; i < log.entries_size(); ++i) {
    replayer.Plant(log.entries(i));
    const Trial trial = replayer.Try(log.entries(i), replayer.version());
    replayer.Apply(log.entries(i), trial);
    if (trial.rows >= kRowsOfLongWork && ++long_entries[Subject(trial)] <= 3) {
      useful = std::max(useful, i + 1);
    }
  }
  return useful;
}

}  // namespace openefs::old_logs
