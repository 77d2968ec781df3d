// What a file's attributes are written from (attributes.h), in an operation.
#pragma once

#include "metadata/contract/mode_classes.h"
#include "server/nfs4/attributes.h"
#include "server/nfs4/compound_context.h"
#include "server/nfs4/export.h"
#include "server/nfs4/services.h"
#include "server/nfs4/session_table.h"

namespace openefs::nfs4 {

// `attributes` must outlive it.
// With a delegation, the client's answers of ACCESS alone decide who opens the file. If they may be
// outdated, the attribute that comes with the grant is one that the client has not seen.
inline uint64_t ChangeOffsetOf(const CompoundContext& context, const pb::Attributes& file) {
  constexpr uint64_t kUnseen = uint64_t{1} << 61;
  const metadata::ModeClasses classes{file.mode(), file.gid(), file.mode_has_mask()};
  const bool is_doubtful =
      context.has_delegated && context.session->granted.MayKeepOldAnswers(classes);
  return context.exported->ChangeOffset(classes.DecidingGid()) + (is_doubtful ? kUnseen : 0);
}

inline AttributeSource SourceOf(const CompoundContext& context, const pb::Attributes& attributes) {
  Services& services = *context.services;
  return {attributes,
          services.handles(),
          context.exported->handle_realm,
          services.lease_seconds(),
          context.minor_version,
          &services.free_space(),
          context.exported->zone,
          context.exported->has_lifecycle,
          ChangeOffsetOf(context, attributes),
          context.exported->offers_acls};
}

inline AttributeMask SupportedIn(const CompoundContext& context) {
  return SupportedAttributes(context.minor_version, context.exported->offers_acls);
}

// For a new file. Linux goes on sending mode_umask when ACLs are turned off under its mount.
inline AttributeMask AcceptedIn(const CompoundContext& context) {
  AttributeMask accepted = SupportedIn(context);
  if (context.minor_version >= 2) accepted.Add(FATTR4_MODE_UMASK);
  return accepted;
}

inline void PlanGetAttr(const AttributeMask& wanted, pb::GetAttr* get) {
  get->set_want_usage(wanted.Intersects(UsageAttributes()));
  get->set_want_quotas(get->want_usage());
  get->set_want_acls(wanted.Has(FATTR4_ACL));
}

}  // namespace openefs::nfs4
