// The members of requests, as the model of KMS describes them. Only kms.cc includes this.
#pragma once

#include "control/api/protocol/shape.h"

namespace openefs::control::kms {

inline constexpr char kAlias[] = "alias/[a-zA-Z0-9/_-]+";

// What there is in KMS beyond what is offered here is a plain text, and refused by its action.
inline constexpr Shape kShapes[] = {
    Text("AliasName", 1, 256, kAlias, "alias/ and a name of letters, digits, /, _ and -"),
    Bytes("CiphertextBlob", 1, 6'144),
    Text("ContextValue", 0, 8'192),
    Text("CustomKeyStoreId", 1, 64),
    Text("CustomerMasterKeySpec", 1, 64),
    {"Description", Kind::kFreeText, 0, 8'192},
    Flag("DryRun"),
    Text("EncryptionAlgorithm", 1, 64),
    Map("EncryptionContext", "ContextValue", 0, 100),
    Text("KeyId", 1, 2'048),
    Text("KeySpec", 1, 64),
    Text("KeyUsage", 1, 64),
    Whole("Limit", 1, 1'000),
    Text("Marker", 1, 1'024),
    Flag("MultiRegion"),
    Whole("NumberOfBytes", 1, 1'024),
    Text("Origin", 1, 64),
    Whole("PendingWindowInDays", 7, 30),
    Bytes("Plaintext", 1, 4'096),
    {"Policy", Kind::kFreeText, 1, 32'768},
    Text("PolicyName", 1, 128),
    Structure("Recipient", ""),
    Whole("RotationPeriodInDays", 90, 2'560),
    Structure("Tag", "TagKey! TagValue!"),
    Text("TagKey", 1, 128),
    List("TagKeys", "TagKey", 0, kAny),
    Text("TagValue", 0, 256),
    List("Tags", "Tag", 0, kAny),
    Text("TargetKeyId", 1, 2'048),
};

}  // namespace openefs::control::kms
