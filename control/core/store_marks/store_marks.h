// Tells the cluster's own bucket or backup store from whatever else answers at its address: an
// empty server, a proxy's page, or an older copy. See docs/internals/bucket.md.
//
// A mark is a tiny object that sorts behind the objects that it vouches for. Its name holds a
// number, a random id and the id of the mark before it. A record names the newest mark. One listing
// that shows an object and that mark proves that the right store holds the object, however the
// servers change between requests.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "control/web/object_store/object_store.h"
#include "metadata/client/record_store.h"
#include "proto/bucket.pb.h"

namespace openefs::control {

struct MarksLayout {
  std::string record_key;
  // Each mark is stored once behind the objects of each of these prefixes.
  std::vector<std::string> places;
  std::string url;  // for people
  // Whether the store's configuration object is the cluster's. Only the first mark relies on it.
  std::function<absl::Status()> check_identity;
};

// Whether this error says that the store answers, but lacks the newest mark.
bool LacksMark(const absl::Status& status);

// Compares two names of marks. An empty one is the oldest.
bool IsNewerMark(const std::string& name, const std::string& other);

// Calls block; any thread. UNAVAILABLE, besides the store's errors: the right store has not
// answered. The store and the records' client outlive it.
class StoreMarks {
 public:
  StoreMarks(ObjectStore* store, metadata::RecordStore records, MarksLayout layout)
      : store_(*store), records_(std::move(records)), layout_(std::move(layout)) {}

  // Looks at the place of `prefix`, or at the first. It writes nothing, and passes before the first
  // mark.
  absl::Status Check(const std::string& prefix = "");
  absl::Status CheckAllPlaces();

  // As ObjectStore::ListProven. `prefix` begins with a place.
  absl::StatusOr<ObjectStore::Page> List(const std::string& prefix, const std::string& after,
                                         ObjectStore::Proof proof);

  // Writes a new mark, so that every copy made until now is older.
  absl::Status Renew();

  // Writes marks that outrank all others into the store that answers now, and returns the name for
  // the record. If that is not recorded, call Abandon.
  absl::StatusOr<std::string> Begin();
  void Abandon(const std::string& name);

  absl::StatusOr<pb::StoreMark> ReadRecord();

  struct Mark;

 private:
  struct Shown;
  struct Wanted {
    std::string prefix;  // empty: no objects
    std::string after;
  };

  absl::StatusOr<Shown> Show(const std::string& place, const Wanted& wanted = {});
  absl::StatusOr<Shown> ShowCurrent(const std::string& place, const Mark& recorded,
                                    const Wanted& wanted = {}, const std::string& unproven = "");
  absl::Status Put(const Mark& mark);
  absl::Status CheckIsBesideIdentity(const Mark& mark);
  absl::StatusOr<Mark> ReadOrBegin();
  absl::StatusOr<ObjectStore::Page> Advance(const Wanted& wanted);
  absl::StatusOr<Shown> Append(const Mark& mark, const Mark& recorded, const Wanted& wanted);
  absl::Status Record(const Mark& mark, const Mark& recorded, bool is_proof);
  const std::string& PlaceOf(const std::string& prefix) const;

  ObjectStore& store_;
  metadata::RecordStore records_;
  const MarksLayout layout_;
};

}  // namespace openefs::control
