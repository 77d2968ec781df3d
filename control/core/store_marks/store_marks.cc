// A write may reach any server, so a mark alone shows nothing. But a mark gets a successor only
// after the right store has shown it. A server that holds a mark and its successor therefore holds
// a mark of the right store, and the number tells how new that is. This also lets a clone, or a
// cluster that went back in time, accept the newer marks of another history.
#include "control/core/store_marks/store_marks.h"

#include <algorithm>
#include <map>
#include <optional>
#include <random>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/core/records/draft.h"

namespace openefs::control {
namespace {

// It sorts behind hexadecimal digits and the ids of file systems.
constexpr char kMarkTag[] = "z-mark-";
constexpr char kLacksMarkPayload[] = "openefs/lacks-mark";
// Another history whose own marks were deleted needs two that are newer.
constexpr uint64_t kKeptMarks = 3;
// A new beginning outranks whatever the old address gets while a command compares the two.
constexpr uint64_t kBeginningGap = 1 << 20;
// An attempt fails only if other writers get two marks ahead meanwhile.
constexpr int kAppendAttempts = 5;
// Servers that take turns pass so many looks of each kind with a chance of 1 in 12,870 at most.
constexpr int kLooksAtFirstMark = 8;

}  // namespace

struct StoreMarks::Mark {
  static std::optional<Mark> Parse(const std::string& name) {
    const std::vector<std::string> parts = absl::StrSplit(name, '-');
    Mark mark;
    if (parts.size() == 3 && absl::SimpleAtoi(parts[0], &mark.number) &&
        absl::SimpleAtoi(parts[1], &mark.id) && absl::SimpleAtoi(parts[2], &mark.previous_id))
      return mark;
    return std::nullopt;
  }
  std::string Name() const { return absl::StrCat(number, "-", id, "-", previous_id); }
  Mark Successor() const { return {number + 1, SystemRandom::Get()->Next64(), id}; }

  uint64_t number = 0;
  uint64_t id = 0;
  uint64_t previous_id = 0;
};

// What one server has at one place, or what all places have.
struct StoreMarks::Shown {
  bool HasWithPrevious(const Mark& mark) const {
    return marks.contains(mark.id) && marks.contains(mark.previous_id);
  }
  // The newest mark that has a successor.
  Mark NewestProven() const {
    Mark newest;
    for (const auto& [id, mark] : marks) {
      if (HasWithPrevious(mark) && mark.number > newest.number + 1)
        newest = marks.at(mark.previous_id);
    }
    return newest;
  }

  std::map<uint64_t, Mark> marks;          // by id
  std::map<uint64_t, Mark> anywhere = {};  // also those that some places lack
  ObjectStore::Page objects = {};
};

bool LacksMark(const absl::Status& status) {
  return status.GetPayload(kLacksMarkPayload).has_value();
}

bool IsNewerMark(const std::string& name, const std::string& other) {
  using Mark = StoreMarks::Mark;
  return Mark::Parse(name).value_or(Mark()).number > Mark::Parse(other).value_or(Mark()).number;
}

absl::StatusOr<pb::StoreMark> StoreMarks::ReadRecord() {
  Draft draft(records_, /*again=*/false);
  pb::StoreMark record = draft.Find<pb::StoreMark>(layout_.record_key).value_or(pb::StoreMark());
  OPENEFS_RETURN_IF_ERROR(draft.status());
  return record;
}

const std::string& StoreMarks::PlaceOf(const std::string& prefix) const {
  const auto found = std::ranges::find_if(
      layout_.places, [&](const std::string& place) { return prefix.starts_with(place); });
  return found == layout_.places.end() ? layout_.places.front() : *found;
}

absl::StatusOr<StoreMarks::Shown> StoreMarks::Show(const std::string& place, const Wanted& wanted) {
  const std::string marks = place + kMarkTag;
  const bool has_objects = wanted.prefix.starts_with(place);
  Shown shown;
  OPENEFS_ASSIGN_OR_RETURN(shown.objects,
                           has_objects ? store_.ListTogether(wanted.prefix, wanted.after, marks)
                                       : store_.ListTogether(marks, "", marks));
  std::erase_if(shown.objects, [&](const auto& object) {
    if (!object.first.starts_with(marks)) return false;
    if (const auto mark = Mark::Parse(object.first.substr(marks.size())))
      shown.marks[mark->id] = *mark;
    return true;
  });
  return shown;
}

// The mark `unproven` was only just written, and vouches for nothing.
absl::StatusOr<StoreMarks::Shown> StoreMarks::ShowCurrent(const std::string& place,
                                                          const Mark& recorded,
                                                          const Wanted& wanted,
                                                          const std::string& unproven) {
  OPENEFS_ASSIGN_OR_RETURN(Shown shown, Show(place, wanted));
  Shown known{shown.marks};
  std::erase_if(known.marks, [&](const auto& each) { return each.second.Name() == unproven; });
  if (known.HasWithPrevious(recorded) || known.NewestProven().number >= recorded.number)
    return shown;
  absl::Status lacks = absl::UnavailableError(
      layout_.url +
      " lacks this cluster's newest mark: an older copy or another server answers in its place");
  lacks.SetPayload(kLacksMarkPayload, absl::Cord());
  return lacks;
}

absl::Status StoreMarks::Check(const std::string& prefix) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::StoreMark record, ReadRecord());
  const std::optional<Mark> recorded = Mark::Parse(record.name());
  return recorded.has_value() ? ShowCurrent(PlaceOf(prefix), *recorded).status() : absl::OkStatus();
}

absl::Status StoreMarks::CheckAllPlaces() {
  for (const std::string& place : layout_.places) OPENEFS_RETURN_IF_ERROR(Check(place));
  return absl::OkStatus();
}

absl::StatusOr<ObjectStore::Page> StoreMarks::List(const std::string& prefix,
                                                   const std::string& after,
                                                   ObjectStore::Proof proof) {
  if (proof == ObjectStore::Proof::kNewMark) return Advance({prefix, after});
  absl::StatusOr<Mark> recorded = ReadOrBegin();
  // A store of an earlier release may be too full for its first mark, and must be pruned first.
  if (absl::IsResourceExhausted(recorded.status())) recorded = Mark();
  OPENEFS_RETURN_IF_ERROR(recorded.status());
  OPENEFS_ASSIGN_OR_RETURN(Shown shown, ShowCurrent(PlaceOf(prefix), *recorded, {prefix, after}));
  return std::move(shown.objects);
}

absl::Status StoreMarks::Renew() { return Advance({}).status(); }

absl::Status StoreMarks::Put(const Mark& mark) {
  for (const std::string& place : layout_.places)
    OPENEFS_RETURN_IF_ERROR(store_.Put(absl::StrCat(place, kMarkTag, mark.Name()), "mark"));
  return absl::OkStatus();
}

// What stays is deleted with the old marks.
void StoreMarks::Abandon(const std::string& name) {
  for (const std::string& place : layout_.places) {
    if (!store_.Delete(absl::StrCat(place, kMarkTag, name)).ok()) return;
  }
}

// No listing shows both the first mark and the configuration. So each is looked for several times,
// in an order that no change of servers can foresee.
absl::Status StoreMarks::CheckIsBesideIdentity(const Mark& mark) {
  const std::string name = absl::StrCat(layout_.places.front(), kMarkTag, mark.Name());
  uint64_t left_at_mark = kLooksAtFirstMark;
  for (uint64_t left = 2 * left_at_mark; left > 0; --left) {
    const bool at_mark = SystemRandom::Get()->Next64() % left < left_at_mark;
    left_at_mark -= at_mark ? 1 : 0;
    const absl::Status found = at_mark ? store_.Get(name, 0, 1).status() : layout_.check_identity();
    if (absl::IsNotFound(found))
      return absl::UnavailableError(layout_.url + " lacks an object that was just written");
    OPENEFS_RETURN_IF_ERROR(found);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> StoreMarks::Begin() {
  OPENEFS_RETURN_IF_ERROR(layout_.check_identity());
  OPENEFS_ASSIGN_OR_RETURN(const pb::StoreMark record, ReadRecord());
  OPENEFS_ASSIGN_OR_RETURN(const Shown before, Show(layout_.places.front()));
  const uint64_t highest =
      std::max(Mark::Parse(record.name()).value_or(Mark()).number, before.NewestProven().number);
  const Mark first{highest + kBeginningGap, SystemRandom::Get()->Next64()};
  absl::Status begun = Put(first);
  if (begun.ok()) begun = CheckIsBesideIdentity(first);
  if (!begun.ok()) {
    Abandon(first.Name());
    return begun;
  }
  const Mark second = first.Successor();
  begun = Put(second);
  for (const std::string& place : layout_.places) {
    if (begun.ok()) begun = ShowCurrent(place, second).status();
  }
  if (begun.ok()) return second.Name();
  Abandon(second.Name());
  return begun;
}

// The store of an earlier release has no marks.
absl::StatusOr<StoreMarks::Mark> StoreMarks::ReadOrBegin() {
  OPENEFS_ASSIGN_OR_RETURN(pb::StoreMark record, ReadRecord());
  if (const std::optional<Mark> recorded = Mark::Parse(record.name())) return *recorded;
  OPENEFS_ASSIGN_OR_RETURN(const std::string name, Begin());
  OPENEFS_RETURN_IF_ERROR(Decide(records_, [&](Draft& draft) {
    record = draft.Find<pb::StoreMark>(layout_.record_key).value_or(pb::StoreMark());
    if (Mark::Parse(record.name()).has_value()) return false;
    record.set_name(name);
    draft.Put(layout_.record_key, record);
    return true;
  }));
  if (record.name() != name) Abandon(name);
  return Mark::Parse(record.name()).value_or(Mark());
}

// Stores the mark, and returns the wanted objects and the marks of all places.
absl::StatusOr<StoreMarks::Shown> StoreMarks::Append(const Mark& mark, const Mark& recorded,
                                                     const Wanted& wanted) {
  OPENEFS_RETURN_IF_ERROR(Put(mark));
  Shown all;
  for (const std::string& place : layout_.places) {
    OPENEFS_ASSIGN_OR_RETURN(Shown shown, ShowCurrent(place, recorded, wanted, mark.Name()));
    if (place == layout_.places.front()) all.marks = shown.marks;
    std::erase_if(all.marks, [&](const auto& each) { return !shown.marks.contains(each.first); });
    all.anywhere.merge(shown.marks);
    all.objects.merge(shown.objects);
  }
  return all;
}

absl::StatusOr<ObjectStore::Page> StoreMarks::Advance(const Wanted& wanted) {
  OPENEFS_ASSIGN_OR_RETURN(const Mark recorded, ReadOrBegin());
  Mark previous = recorded;
  for (int attempt = 0; attempt < kAppendAttempts; ++attempt) {
    const Mark mark = previous.Successor();
    absl::StatusOr<Shown> shown = Append(mark, recorded, wanted);
    if (!shown.ok()) {
      Abandon(mark.Name());
      return shown.status();
    }
    const Mark newest = shown->NewestProven();
    if (!shown->HasWithPrevious(mark) || newest.number >= mark.number) {
      Abandon(mark.Name());
      if (newest.number > previous.number) previous = newest;
      continue;
    }
    OPENEFS_RETURN_IF_ERROR(Record(mark, recorded, /*is_proof=*/!wanted.prefix.empty()));
    for (const auto& [id, old] : shown->anywhere) {
      if (old.number + kKeptMarks <= mark.number) Abandon(old.Name());
    }
    return std::move(shown->objects);
  }
  return absl::UnavailableError(layout_.url + " does not list a mark that was just written");
}

absl::Status StoreMarks::Record(const Mark& mark, const Mark& recorded, bool is_proof) {
  bool has_moved = false;
  OPENEFS_RETURN_IF_ERROR(Decide(records_, [&](Draft& draft) {
    pb::StoreMark record = draft.Find<pb::StoreMark>(layout_.record_key).value_or(pb::StoreMark());
    const uint64_t number = Mark::Parse(record.name()).value_or(Mark()).number;
    has_moved = number >= std::max(recorded.number, mark.number) + kBeginningGap / 2;
    if (mark.number > number) record.set_name(mark.Name());
    record.set_proofs(record.proofs() + (is_proof ? 1 : 0));
    draft.Put(layout_.record_key, record);
    return !has_moved;
  }));
  return has_moved ? absl::UnavailableError(layout_.url + " was set anew meanwhile")
                   : absl::OkStatus();
}

}  // namespace openefs::control
