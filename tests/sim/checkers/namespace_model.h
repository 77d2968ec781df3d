// What a domain must look like to a client if operations happen one after the other: POSIX as far
// as the workload goes.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "tests/sim/checkers/history.h"

namespace openefs::sim {

// The modes that files and a domain's directories are made with.
inline constexpr uint32_t kModeOfNew = 0644;
inline constexpr uint32_t kModeOfDirectories = 0755;

class NamespaceModel {
 public:
  static constexpr uint32_t kDirectories = 2;
  static constexpr uint32_t kMaxNames = 8;  // in each

  // Whether `op` may have this outcome now; if so, it takes effect.
  bool Step(const Op& op, const Outcome& outcome);

  static bool OnlyReads(const Op& op) { return op.kind >= OpKind::kLookup; }

  // Equal for equal states.
  uint64_t Hash() const;

 private:
  enum class Lock : uint8_t { kNone, kShared, kExclusive };

  struct Opener {
    uint32_t owner = 0;
    uint8_t access = 0;  // bits of RFC 8881 18.16, as is `deny`
    uint8_t deny = 0;
    Lock lock = Lock::kNone;
    uint8_t client = 0;
  };

  struct File {
    uint64_t inode = 0;
    FileKind kind = FileKind::kFifo;
    uint32_t nlink = 0;
    uint32_t mode = 0;
    uint64_t content = 0;
    absl::InlinedVector<Opener, 4> openers;  // by owner
    bool is_remembered = false;              // see Op::keeps_handle
    uint8_t remover = 0;                     // the client that removed its last name

    Opener* OpenerOf(uint32_t owner);
    bool Denies(uint8_t access) const;
    bool IsOpenBy(uint8_t client) const;
    bool IsGone() const { return nlink == 0 && openers.empty(); }
  };

  uint64_t& At(uint32_t dir, uint32_t name) { return names_[dir * kMaxNames + name]; }
  File* Find(uint64_t inode);
  File* Named(uint32_t dir, uint32_t name) { return Find(At(dir, name)); }
  File* Target(const Op& op) { return op.inode != 0 ? Find(op.inode) : Named(op.dir, op.name); }
  bool Make(const Op& op, const Outcome& outcome, FileKind kind);
  void Unlink(uint8_t client, uint32_t dir, uint32_t name);
  void DropIfGone(uint64_t inode);

  bool StepOrphan(const Op& op, const Outcome& outcome, const File& file);
  bool StepFound(const Op& op, const Outcome& outcome);
  bool StepOpen(const Op& op, const Outcome& outcome);
  static bool OpenExisting(const Op& op, const Outcome& outcome, File* file);
  void Restore();
  bool StepRemove(const Op& op, const Outcome& outcome);
  bool StepRename(const Op& op, const Outcome& outcome);
  bool StepLink(const Op& op, const Outcome& outcome);
  bool StepSetMode(const Op& op, const Outcome& outcome);
  bool StepData(const Op& op, const Outcome& outcome);
  bool StepLock(const Op& op, const Outcome& outcome);
  bool StepUnlock(const Op& op, const Outcome& outcome);
  bool StepClose(const Op& op, const Outcome& outcome);
  bool StepAttributes(const Op& op, const Outcome& outcome);
  bool StepReadDir(const Op& op, const Outcome& outcome);

  std::array<uint64_t, kDirectories * kMaxNames> names_{};  // inode; 0: none
  std::vector<File> files_;                                 // by inode
  std::array<uint32_t, kDirectories> directory_modes_ = {kModeOfDirectories, kModeOfDirectories};
  std::shared_ptr<const NamespaceModel> snapshot_;
  bool restored_ = false;
};

}  // namespace openefs::sim
