#include "server/nfs4/ops/compare_attributes.h"

#include "server/nfs4/ops/attribute_source.h"

namespace openefs::nfs4 {
namespace {

nfsstat4 CheckMask(const AttributeMask& mask, const AttributeMask& supported) {
  if (!mask.Within(supported)) return NFS4ERR_ATTRNOTSUPP;
  // RFC 8881 18.31.3 p4
  if (mask.Has(FATTR4_RDATTR_ERROR) || mask.Has(FATTR4_MODE_UMASK) ||
      mask.Intersects(SetOnlyAttributes()))
    return NFS4ERR_INVAL;
  return NFS4_OK;
}

}  // namespace

void CompareAttributes::DecodeInto(xdr::Reader& reader, CompareAttributes* operation) {
  const AttributeValues given = DecodeAttributeValues(reader);
  operation->mask_ = given.mask;
  operation->values_ = given.values;
}

nfsstat4 CompareAttributes::Check(CompoundContext& context) {
  return CheckMask(mask_, SupportedIn(context));
}

void CompareAttributes::Plan(CompoundContext&, pb::Operation* operation) {
  PlanGetAttr(mask_, operation->mutable_get_attr());
}

nfsstat4 CompareAttributes::Encode(CompoundContext& context, const pb::OperationResult& result,
                                   xdr::Writer&) {
  if (context.overtaken) return NFS4_OK;
  xdr::Writer current;
  EncodeAttributeValues(SourceOf(context, result.attributes()), mask_, current);
  std::string bytes;
  for (const Buffer& piece : current.Finish()) bytes.append(piece.view());
  return Judge(bytes == values_);
}

}  // namespace openefs::nfs4
