// Every listed attribute against the tables of RFC 8881 5.6 and 5.7, RFC 7862 12.1 and RFC
// 8276 8.2.
#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <string_view>

#include "server/nfs4/attributes.h"
#include "tests/server/ops/fixture.h"
#include "tests/server/ops/wire.h"
#include "tests/server/support/export_server.h"
#include "tests/server/support/file_client.h"

namespace openefs::nfs4 {
namespace {

using testing::Wire;

constexpr size_t kVariableSize = 0;

struct RfcAttribute {
  uint32_t number;
  size_t xdr_bytes;
  std::string_view access;
  uint32_t since_minor_version = 0;
};

constexpr RfcAttribute kRfcAttributes[] = {
    {0, kVariableSize, "R"},      // supported_attrs
    {1, 4, "R"},                  // type
    {2, 4, "R"},                  // fh_expire_type
    {3, 8, "R"},                  // change
    {4, 8, "RW"},                 // size
    {5, 4, "R"},                  // link_support
    {6, 4, "R"},                  // symlink_support
    {7, 4, "R"},                  // named_attr
    {8, 16, "R"},                 // fsid
    {9, 4, "R"},                  // unique_handles
    {10, 4, "R"},                 // lease_time
    {11, 4, "R"},                 // rdattr_error
    {12, kVariableSize, "RW"},    // acl
    {13, 4, "R"},                 // aclsupport
    {15, 4, "R"},                 // cansettime
    {16, 4, "R"},                 // case_insensitive
    {17, 4, "R"},                 // case_preserving
    {18, 4, "R"},                 // chown_restricted
    {19, kVariableSize, "R"},     // filehandle
    {20, 8, "R"},                 // fileid
    {21, 8, "R"},                 // files_avail
    {22, 8, "R"},                 // files_free
    {23, 8, "R"},                 // files_total
    {26, 4, "R"},                 // homogeneous
    {27, 8, "R"},                 // maxfilesize
    {28, 4, "R"},                 // maxlink
    {29, 4, "R"},                 // maxname
    {30, 8, "R"},                 // maxread
    {31, 8, "R"},                 // maxwrite
    {33, 4, "RW"},                // mode
    {34, 4, "R"},                 // no_trunc
    {35, 4, "R"},                 // numlinks
    {36, kVariableSize, "RW"},    // owner
    {37, kVariableSize, "RW"},    // owner_group
    {41, 8, "R"},                 // rawdev
    {42, 8, "R"},                 // space_avail
    {43, 8, "R"},                 // space_free
    {44, 8, "R"},                 // space_total
    {45, 8, "R"},                 // space_used
    {47, 12, "R"},                // time_access
    {48, kVariableSize, "W"},     // time_access_set
    {50, 12, "RW"},               // time_create
    {51, 12, "R"},                // time_delta
    {52, 12, "R"},                // time_metadata
    {53, 12, "R"},                // time_modify
    {54, kVariableSize, "W"},     // time_modify_set
    {55, 8, "R"},                 // mounted_on_fileid
    {75, kVariableSize, "R", 1},  // suppattr_exclcreat
    {77, 4, "R", 2},              // clone_blksize
    {81, kVariableSize, "C", 2},  // mode_umask, only for creations (RFC 8275)
    {82, 4, "R", 2},              // xattr_support
};

std::string BitmapOf(uint32_t number) {
  Wire bitmap;
  bitmap.U32(number / 32 + 1);
  for (uint32_t word = 0; word < number / 32; ++word) bitmap.U32(0);
  return bitmap.U32(1u << number % 32);
}

// Empty for an attribute that cannot be written.
std::string WritableValue(uint32_t number) {
  const std::string time = Wire().U64(1'000'000'000).U32(number);
  const auto allow = [](uint32_t rights, const char* who) -> std::string {
    return Wire().U32(0).U32(0).U32(rights).Opaque(who);
  };
  const std::map<uint32_t, std::string> values = {
      {FATTR4_SIZE, Wire().U64(77)},
      {FATTR4_ACL, Wire()
                       .U32(4)
                       .Raw(allow(0x1601a1, "OWNER@"))
                       .Raw(allow(0x120081, "12"))
                       .Raw(allow(0x120080, "GROUP@"))
                       .Raw(allow(0x120080, "EVERYONE@"))},
      {FATTR4_MODE, Wire().U32(0751)},
      {FATTR4_MODE_UMASK, Wire().U32(0777).U32(0026)},
      {FATTR4_OWNER, Wire().Opaque("12")},
      {FATTR4_OWNER_GROUP, Wire().Opaque("34")},
      {FATTR4_TIME_ACCESS_SET, Wire().U32(SET_TO_CLIENT_TIME4).Raw(time)},
      {FATTR4_TIME_CREATE, time},
      {FATTR4_TIME_MODIFY_SET, Wire().U32(SET_TO_CLIENT_TIME4).Raw(time)},
  };
  return values.contains(number) ? values.at(number) : "";
}

std::string FattrOf(uint32_t number) {
  return Wire().Raw(BitmapOf(number)).Opaque(WritableValue(number));
}

std::string SetAttrWith(uint32_t number) { return Wire().Stateid(0, 0).Raw(FattrOf(number)); }

std::string MkdirWith(uint32_t number, const std::string& name) {
  return Wire().U32(NF4DIR).Opaque(name).Raw(FattrOf(number));
}

std::string OpenWith(uint32_t number, const std::string& name, uint32_t create_mode) {
  Wire open;
  open.U32(0).U32(OPEN4_SHARE_ACCESS_WRITE).U32(OPEN4_SHARE_DENY_NONE).U64(0).Opaque("owner");
  open.U32(OPEN4_CREATE).U32(create_mode);
  if (create_mode == EXCLUSIVE4_1) open.U64(1);
  return open.Raw(FattrOf(number)).U32(CLAIM_NULL).Opaque(name);
}

struct AttributeMount {
  void Must(const std::string& path, uint32_t opcode, const std::string& arguments) {
    const auto write = [&](xdr::Writer& writer) { writer.FixedOpaque(arguments); };
    REQUIRE(files.nfs().Run(files.At(path).Op(opcode, write)).status == NFS4_OK);
  }

  std::string Get(const std::string& path, uint32_t number) {
    auto reply = files.nfs().Run(files.At(path).GetAttr({number}));
    REQUIRE(reply.status == NFS4_OK);
    reply.SkipTo(OP_GETATTR);
    const AttributeValues got = DecodeAttributeValues(reply.results);
    REQUIRE(got.mask.Has(number));
    return std::string(got.values);
  }

  AttributeMask GetMask(uint32_t number) {
    xdr::Reader reader(Buffer::Copy(Get("", number)));
    return DecodeAttributeMask(reader);
  }

  AttributeMount() {
    Export whole = server.Whole();
    whole.offers_acls = true;
    server.exports.Set(whole);
  }

  openefs::testing::ExportServer server;
  openefs::testing::FileClient files{server.port(), "client", 2};
};

TEST_CASE("attribute table: each minor version accepts and refuses what its RFC says") {
  testing::Fixture fixture;
  const uint32_t minor_version = fixture.context.minor_version = GENERATE(0, 1, 2);
  auto exported = std::make_shared<Export>(*fixture.context.exported);
  const bool offers_acls = exported->offers_acls = GENERATE(false, true);
  fixture.context.exported = exported;
  for (uint32_t number = 0; number < AttributeMask::kWords * 32; ++number) {
    CAPTURE(minor_version, number);
    const auto* row = std::ranges::find(kRfcAttributes, number, &RfcAttribute::number);
    const bool listed =
        row != std::end(kRfcAttributes) && row->since_minor_version <= minor_version &&
        (offers_acls ||
         (number != FATTR4_ACL && number != FATTR4_ACLSUPPORT && number != FATTR4_MODE_UMASK));
    CHECK(SupportedAttributes(minor_version, offers_acls).Has(number) == listed);
    nfsstat4 setting = NFS4ERR_ATTRNOTSUPP;
    if (listed) setting = row->access == "R" ? NFS4ERR_INVAL : NFS4_OK;
    CHECK(fixture.Run(kSetAttrEntry, SetAttrWith(number)).status ==
          (listed && row->access == "C" ? NFS4ERR_INVAL : setting));
    if (number == FATTR4_MODE_UMASK && minor_version == 2) setting = NFS4_OK;  // of older mounts
    CHECK(fixture.Run(kCreateEntry, MkdirWith(number, "new")).status == setting);
    CHECK(fixture.Run(kOpenEntry, OpenWith(number, "new", GUARDED4)).status == setting);
    CHECK(fixture.Run(kGetAttrEntry, BitmapOf(number)).status ==
          (listed && row->access == "W" ? NFS4ERR_INVAL : NFS4_OK));
    CHECK((fixture.Run(kVerifyEntry, FattrOf(number)).status != NFS4ERR_ATTRNOTSUPP) == listed);
  }
}

TEST_CASE_METHOD(AttributeMount, "attribute table: the advertised lists and the sizes of values") {
  AttributeMask all;
  AttributeMask writable;
  for (const RfcAttribute& row : kRfcAttributes) {
    CAPTURE(row.number);
    all.Add(row.number);
    if (row.access != "R") writable.Add(row.number);
    if (row.xdr_bytes != kVariableSize) CHECK(Get("", row.number).size() == row.xdr_bytes);
  }
  CHECK(GetMask(FATTR4_SUPPORTED_ATTRS) == all);
  CHECK(GetMask(FATTR4_SUPPATTR_EXCLCREAT) == writable);
}

TEST_CASE_METHOD(AttributeMount, "attribute table: SETATTR and each creation store what is sent") {
  REQUIRE(files.Open("old").status == NFS4_OK);
  for (const RfcAttribute& row : kRfcAttributes) {
    if (row.access == "R") continue;
    const auto check = [&](const std::string& path) {
      CAPTURE(row.number, path);
      if (row.access == "C") {
        CHECK(Get(path, FATTR4_MODE) == WritableValue(FATTR4_MODE));
        return;
      }
      // A write-only time is read as the attribute before it, without its time_how4.
      const bool write_only = row.access == "W";
      CHECK(Get(path, row.number - (write_only ? 1 : 0)) ==
            WritableValue(row.number).substr(write_only ? 4 : 0));
    };
    if (row.access != "C") {
      Must("old", OP_SETATTR, SetAttrWith(row.number));
      check("old");
    }
    const std::string name = std::to_string(row.number);
    for (const uint32_t mode : {UNCHECKED4, GUARDED4, EXCLUSIVE4_1}) {
      const std::string file = name + "." + std::to_string(mode);
      Must("", OP_OPEN, OpenWith(row.number, file, mode));
      check(file);
    }
    if (row.number == FATTR4_SIZE) continue;
    Must("", OP_CREATE, MkdirWith(row.number, name));
    check(name);
  }
}

}  // namespace
}  // namespace openefs::nfs4
