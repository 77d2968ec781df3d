// Arguments that several operations of NFSv4.2 share. The metadata checks their values.
#pragma once

#include <string>

#include "common/xdr/xdr.h"
#include "server/nfs4/compound_context.h"

namespace openefs::nfs4 {

// xattrkey4 and xattrvalue4. One that is too long is cut to one byte more than is allowed.
std::string DecodeXattrName(xdr::Reader& reader);
std::string DecodeXattrValue(xdr::Reader& reader);

// CLONE4args, with which COPY4args begin.
void DecodeSharedRange(xdr::Reader& reader, pb::SharedRange* range);

// The version of the data key under which the export writes.
uint32_t DataKeyVersion(const CompoundContext& context);

}  // namespace openefs::nfs4
