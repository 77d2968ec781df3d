// What no Linux client shows. tests/guest/pairs/acls.sh compares the rest with tmpfs.
#include <catch2/catch.hpp>

#include "metadata/service/request_check.h"
#include "tests/common/acl/acl_of.h"
#include "tests/metadata/state/data_operations.h"

namespace openefs::metadata::testing {
namespace {

constexpr uint32_t kAclOwner = 1, kAclUser = 2;

pb::Operation SetAclOperation(const std::string& entries) {
  pb::Operation set;
  *set.mutable_set_attr()->mutable_change()->mutable_acls() = acl::StoredAclsOfText(entries);
  return set;
}

struct AclProject {
  explicit AclProject(uint32_t rules = kNewestRules) : group(kFirstNamespaceGroup, rules) {
    owner.credentials.set_uid(kAclOwner);
    user.credentials.set_uid(kAclUser);
    user.credentials.set_gid(kAclUser);
    owner.MustOpen("f");
  }

  pb::FsError Set(const std::string& entries) {
    return owner.Last({Lookup("f"), SetAclOperation(entries)}).error();
  }
  void InheritInRoot(const std::string& defaults) {
    REQUIRE(group.Run({PutRoot(), SetAclOperation("u::7,g::7,o::7," + defaults)}).error() ==
            pb::FS_OK);
  }
  std::string Get(const std::string& name) {
    pb::Operation get;
    get.mutable_get_attr()->set_want_acls(true);
    return acl::ShortText(acl::AclsOf(owner.Last({Lookup(name), get}).attributes()));
  }
  void JoinGroups(const std::vector<uint32_t>& gids) {
    user.credentials.mutable_gids()->Assign(gids.begin(), gids.end());
  }

  TestGroup group;
  TestClient owner{&group, "owner"};
  TestClient user{&group, "user"};
};

TEST_CASE_METHOD(AclProject, "acl: an open lasts as long as the group that allowed it") {
  REQUIRE(Set("u::6,g::0,g:11:4,g:12:2,m::6,o::0") == pb::FS_OK);
  JoinGroups({11, 12});
  CHECK(user.Last({Open("f", 3, "o")}).error() == pb::FS_ACCESS);
  pb::Stateid open = user.MustOpen("f", 1, "o", 0, false);
  if (GENERATE(false, true)) open = user.MustOpen("f", 2, "o", 0, false);
  JoinGroups({11});
  CHECK(user.Last({Lookup("f"), Read(open)}).error() == pb::FS_OK);
  JoinGroups({12});
  CHECK(user.Last({Lookup("f"), Read(open)}).error() == pb::FS_ACCESS);
}

TEST_CASE_METHOD(AclProject,
                 "acl: changing a directory takes one group that may write and search") {
  REQUIRE(group.Run({PutRoot(), SetAclOperation("u::7,g::0,g:11:6,g:12:1,m::7,o::0")}).error() ==
          pb::FS_OK);
  JoinGroups({11, 12});
  pb::Operation save, link, rename;
  save.mutable_save_file();
  link.mutable_link()->set_new_name("new");
  rename.mutable_rename()->set_old_name("f");
  rename.mutable_rename()->set_new_name("new");
  REQUIRE(user.Last({Lookup("f")}).error() == pb::FS_OK);
  CHECK(user.Last({Lookup("f"), save, PutRoot(), link}).error() == pb::FS_ACCESS);
  CHECK(user.Last({save, rename}).error() == pb::FS_ACCESS);
  CHECK(user.Last({Open("other", 3, "o", pb::Open::GUARDED)}).error() == pb::FS_ACCESS);
  CHECK(user.Last({Remove("f")}).error() == pb::FS_ACCESS);
}

TEST_CASE_METHOD(AclProject, "acl: an open outlasts its entry, as it outlasts a chmod") {
  REQUIRE(Set("u::6,u:2:6,g::0,m::6,o::0") == pb::FS_OK);
  const pb::Stateid open = user.MustOpen("f", 3, "o", 0, false);
  REQUIRE(Set("u::6,g::0,o::0") == pb::FS_OK);
  CHECK(user.Last({Lookup("f"), Write(open, "x")}).error() == pb::FS_OK);
  CHECK(user.Last({Open("f", 1, "another")}).error() == pb::FS_ACCESS);
  CHECK(user.Last({Lookup("f"), Read({})}).error() == pb::FS_ACCESS);
}

TEST_CASE_METHOD(AclProject, "acl: only a file's owner sets one, and only one that fits") {
  const std::string before = Get("f");
  CHECK(user.Last({Lookup("f"), SetAclOperation("u::7,g::7,o::7")}).error() == pb::FS_PERM);
  CHECK(Set("u::7,g::7,o::7,d:u::7,d:g::7,d:o::7") == pb::FS_INVAL);
  pb::Operation malformed = SetAclOperation("u::7,u:2:7,g::7,m::7,o::7");
  malformed.mutable_set_attr()->mutable_change()->mutable_acls()->mutable_access()->add_users(0);
  CHECK(owner.Last({Lookup("f"), malformed}).error() == pb::FS_INVAL);
  CHECK(Get("f") == before);
}

TEST_CASE_METHOD(AclProject, "acl: the mode after an exclusive creation opens nothing") {
  InheritInRoot("d:u::7,d:g::0,d:g:11:7,d:m::7,d:o::0");
  pb::Operation create = Open("new", 3, "o", pb::Open::EXCLUSIVE);
  create.mutable_open()->clear_attributes();
  REQUIRE(owner.Last({create}).error() == pb::FS_OK);
  pb::Operation chmod;
  chmod.mutable_set_attr()->mutable_change()->set_mode(0664);
  REQUIRE(owner.Last({Lookup("new"), chmod}).error() == pb::FS_OK);
  CHECK(Get("new") == "user::rw-,group::---,group:11:rwx,mask::rw-,other::---");
  REQUIRE(owner.Last({Lookup("new"), chmod}).error() == pb::FS_OK);
  CHECK(Get("new") == "user::rw-,group::---,group:11:rwx,mask::rw-,other::r--");
}

TEST_CASE_METHOD(AclProject, "acl: one that comes with a creation replaces the inherited one") {
  InheritInRoot("d:u::7,d:g::0,d:g:11:7,d:m::7,d:o::0");
  pb::Operation create = Open("new", 3, "o", pb::Open::GUARDED);
  *create.mutable_open()->mutable_attributes() =
      SetAclOperation("u::6,g::4,o::0").set_attr().change();
  REQUIRE(owner.Last({create}).error() == pb::FS_OK);
  CHECK(Get("new") == "user::rw-,group::r--,other::---");
}

TEST_CASE("acl: before its feature version a leader refuses one, and a replica ignores it") {
  AclProject old(kRulesAcls - 1);
  const std::string before = old.Get("f");
  const std::string entries = "u::6,u:2:6,g::0,m::6,o::0";
  CHECK(NeedsNewerRules(old.owner.Next({SetAclOperation(entries)}), kRulesAcls - 1));
  CHECK_FALSE(NeedsNewerRules(old.owner.Next({SetAclOperation("u::6,g::0,o::0")}), kRulesAcls - 1));
  (void)old.group.Run({PutRoot(), Lookup("f"), SetAclOperation(entries)});
  CHECK(old.Get("f") == before);
}

}  // namespace
}  // namespace openefs::metadata::testing
