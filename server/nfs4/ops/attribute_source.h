// What a file's attributes are written from (attributes.h), in an operation.
#pragma once

#include "metadata/contract/mode_classes.h"
#include "server/nfs4/attributes.h"
#include "server/nfs4/compound_context.h"
#include "server/nfs4/export.h"
#include "server/nfs4/services.h"

namespace openefs::nfs4 {

// `attributes` must outlive it.
inline AttributeSource SourceOf(const CompoundContext& context, const pb::Attributes& attributes) {
  Services& services = *context.services;
  return {
      attributes,
      services.handles(),
      context.exported->handle_realm,
      services.lease_seconds(),
      context.minor_version,
      &services.free_space(),
      context.exported->zone,
      context.exported->has_lifecycle,
      context.exported->ChangeOffset(metadata::DecidingGid(attributes.mode(), attributes.gid()))};
}

}  // namespace openefs::nfs4
