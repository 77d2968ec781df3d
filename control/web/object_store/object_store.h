// Storage outside the cluster: a flat set of named objects.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "control/web/object_store/archived.h"

namespace openefs::control {

// Of requests without much data, such as deletions.
inline constexpr int kParallelSmallRequests = 16;

inline constexpr size_t kMaxObjectBytes = size_t{64} << 20;

struct ListedObject {
  uint64_t bytes = 0;
  // Its storage class may need a restore before a read. Only a read can tell.
  bool may_be_archived = false;
};

// Names consist of letters, digits and hyphens, separated by slashes. Calls block; any thread.
// Calls from several threads run in parallel, over connections that are kept for later calls.
//   UNAVAILABLE         The store is unreachable or not mounted. A write may have taken effect.
//   RESOURCE_EXHAUSTED  The store is full.
//   PERMISSION_DENIED   The store refuses this caller.
//   CANCELLED           The process is stopping.
class ObjectStore {
 public:
  using Visitor = absl::FunctionRef<absl::Status(const std::string& name)>;
  using SizeVisitor = absl::FunctionRef<absl::Status(const std::string& name, ListedObject)>;

  virtual ~ObjectStore() = default;

  // Creates or replaces an object, atomically and durably.
  virtual absl::Status Put(const std::string& name, std::string bytes) = 0;

  // Like Put, but fails with ALREADY_EXISTS if the object exists with other contents. Equal
  // contents are a success, so a call may be repeated; writers that compete must write different
  // bytes. Exactly one of them succeeds, unless the server lacks conditional writes and the calls
  // overlap. Meant for small objects: it may read the object before and after writing it.
  virtual absl::Status Create(const std::string& name, const std::string& bytes) = 0;

  // Returns fewer than `length` bytes only if the object ends earlier. `length` is 1 to
  // kMaxObjectBytes. NOT_FOUND: the store works and has no such object. See also IsArchived.
  virtual absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                          size_t length) = 0;

  // Visits all objects below `prefix`, which ends with a slash, in any order.
  virtual absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) = 0;
  absl::Status List(const std::string& prefix, Visitor visit) {
    return ListWithSizes(prefix, [&](const auto& name, ListedObject) { return visit(name); });
  }

  // The first `limit` objects below `prefix` whose names sort behind `after`, with their sizes.
  // Fewer are the last ones.
  using Page = std::map<std::string, ListedObject>;
  virtual absl::StatusOr<Page> ListAfter(const std::string& prefix, const std::string& after,
                                         size_t limit) {
    Page page;
    const absl::Status listed = ListWithSizes(prefix, [&](const auto& name, ListedObject object) {
      if (name > after) page[name] = object;
      if (page.size() > limit) page.erase(std::prev(page.end()));
      return absl::OkStatus();
    });
    if (!listed.ok()) return listed;
    return page;
  }

  // The objects whose names begin with `prefix` and sort behind `after`, and those whose names
  // begin with `marks`, all as one server has them. `marks` is a folder and the start of a name
  // that sorts behind the other objects, which are in or below that folder. It may have to write.
  virtual absl::StatusOr<Page> ListTogether(const std::string& prefix, const std::string& after,
                                            const std::string& marks) {
    Page page;
    const auto add = [&](const std::string& name, ListedObject object) {
      if (name.starts_with(marks) || (name.starts_with(prefix) && name > after))
        page[name] = object;
      return absl::OkStatus();
    };
    const absl::Status listed = ListWithSizes(marks.substr(0, marks.rfind('/') + 1), add);
    if (!listed.ok()) return listed;
    return page;
  }

  // A store that the cluster writes has marks (control/core/store_marks/store_marks.h). Others have
  // nothing to prove.
  //
  // Lists as ListTogether does. UNAVAILABLE: another server or an older copy has answered.
  // kNewMark: from now on, a copy of the store that lacks the listed objects counts as older.
  enum class Proof { kLastMark, kNewMark };
  virtual absl::StatusOr<Page> ListProven(const std::string& prefix, const std::string& after,
                                          Proof /*proof*/) {
    return ListAfter(prefix, after, SIZE_MAX);
  }
  // UNAVAILABLE: another server or an older copy answers now.
  virtual absl::Status CheckMarks() { return absl::OkStatus(); }

  // Whether deleted objects below `prefix` keep taking space for good.
  virtual absl::StatusOr<bool> KeepsDeletedObjects(const std::string& /*prefix*/) { return false; }

  // The store's own rule that deletes the objects below `prefix` or makes them unreadable, for
  // people. Empty: there is none.
  virtual absl::StatusOr<std::string> DescribeExpiry(const std::string& /*prefix*/) { return ""; }

  // Deleting a missing object succeeds.
  virtual absl::Status Delete(const std::string& name) = 0;

  // How many bytes callers should keep under way at present, to use the store at its speed.
  enum class Direction { kUpload, kDownload };
  virtual uint64_t WindowBytes(Direction) { return uint64_t{64} << 20; }

  // Frees what crashed writers left behind.
  virtual absl::Status RemoveAbandonedUploads() { return absl::OkStatus(); }

 protected:
  // ALREADY_EXISTS: the object has other contents. NOT_FOUND: it does not exist.
  absl::Status CheckContents(const std::string& name, const std::string& bytes) {
    const auto stored = Get(name, 0, std::min(bytes.size() + 1, kMaxObjectBytes));
    if (!stored.ok() || *stored == bytes) return stored.status();
    return absl::AlreadyExistsError(name + " already exists in the backup store");
  }

  // The result of a Create whose write has ended.
  absl::Status ConfirmCreation(const std::string& name, const std::string& bytes) {
    const absl::Status status = CheckContents(name, bytes);
    return absl::IsNotFound(status) ? absl::UnavailableError(name + " was deleted meanwhile")
                                    : status;
  }
};

}  // namespace openefs::control
