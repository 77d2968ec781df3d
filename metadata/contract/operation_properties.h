// What clients, the service and the driver must know about each operation without running it.
// Only source files include this header, so that a new property recompiles little.
#pragma once

#include <cstdint>

#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// One row of the table in operation_properties.cc. No column has a default.
struct OperationProperties {
  // What it is about. The snapshot gate and the shards of Max I/O decide by it, also in entries.
  enum class Subject : uint8_t {
    kFile,   // names, attributes or data
    kState,  // an existing open, or its locks
    kHost,   // a client, its sessions or its delegations
    kOwn,    // the cluster's own work
  };

  // Whether it changes the group, and may be sent again when its outcome is unknown.
  enum class Effect : uint8_t {
    kReads,    // or changes only the leader's memory
    kRepeats,  // a second run has the same effect, and an answer of the same meaning
    kOnce,
    kIfNamed,  // repeats if the file system has a name, because a second one is refused
  };

  // client/rare.h.
  enum class Route : uint8_t { kLoad, kRare };

  // Whose opens it may read or change (service/conflict.h).
  enum class Reach : uint8_t {
    kSlot,  // nobody's
    kClient,
    kFs,
    kGroup,   // it may touch anything
    kByOpen,  // kFs if it denies something or may get a delegation, or else kClient
  };

  // Whether a full disk refuses it (service/growth.h).
  enum class Growth : uint8_t {
    kSame,
    kAdds,
    kBulk,    // a job's, which may add much
    kIfNew,   // adds if it may create the file
    kIfRedo,  // adds unless it undoes a restore
  };

  // How much it may read, which decides where a read runs (service/request_check.h).
  enum class Answer : uint8_t {
    kSmall,
    kPage,  // as much as its page of a directory holds
    kPlan,  // as much as the range that it plans
    kScan,  // little, unless it meets many rows
    kLong,  // unknown, or it is a mutation
  };

  // Whether it looks at who has lapsed, because their opens, locks and delegations give way.
  enum class Lapsed : uint8_t {
    kBlind,
    kMinds,
    kIfAnon,  // minds if its stateid stands for no open
  };

  // Who may run it. Control and metadata nodes may run everything (service/operation_rights.h).
  enum class Callers : uint8_t {
    kControl,
    kFront,    // front-ends too
    kAnyNode,  // front-ends and data nodes too
    kChecked,  // service/operation_rights.cc decides by the arguments
  };

  // The file system that the arguments name, which the group must serve. 0: none.
  using Names = FileSystemId (*)(const pb::Operation&);

  constexpr OperationProperties(pb::Operation::KindCase kind, Subject subject, Effect effect,
                                Route route, Reach reach, Growth growth, Answer answer,
                                Lapsed lapsed, Callers callers, Names names)
      : kind(kind),
        subject(subject),
        effect(effect),
        route(route),
        reach(reach),
        growth(growth),
        answer(answer),
        lapsed(lapsed),
        callers(callers),
        names(names) {}

  pb::Operation::KindCase kind;
  Subject subject;
  Effect effect;
  Route route;
  Reach reach;
  Growth growth;
  Answer answer;
  Lapsed lapsed;
  Callers callers;
  Names names;
};

// Null if the table lacks the row, which a test forbids.
const OperationProperties* FindProperties(pb::Operation::KindCase kind);

const OperationProperties& PropertiesOf(pb::Operation::KindCase kind);

inline const OperationProperties& PropertiesOf(const pb::Operation& operation) {
  return PropertiesOf(operation.kind_case());
}

inline bool IsOfClients(const pb::Operation& operation) {
  return PropertiesOf(operation).subject != OperationProperties::Subject::kOwn;
}

}  // namespace openefs::metadata
