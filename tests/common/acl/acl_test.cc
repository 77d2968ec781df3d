// tests/guest/pairs/acls.sh compares the meaning with the kernel's.
#include <algorithm>
#include <catch2/catch.hpp>
#include <random>
#include <set>

#include "common/acl/aces.h"
#include "tests/common/acl/acl_of.h"

namespace openefs::acl {
namespace {

constexpr uint32_t kFileOwner = 1, kFileGroup = 11;
constexpr uint32_t kAceRead = Ace::kReadData;
constexpr uint32_t kAceAll = kAceRead | Ace::kWriteData | Ace::kExecute | Ace::kDeleteChild;

struct AclUser {
  uint32_t uid;
  std::set<uint32_t> gids;
};

// The uids 1 to 4, each in every set of the groups 11 to 13.
std::vector<AclUser> AllAclUsers() {
  std::vector<AclUser> users;
  for (uint32_t number = 0; number < 32; ++number) {
    users.push_back({1 + number / 8, {}});
    for (uint32_t bit = 0; bit < 3; ++bit) {
      if ((number >> bit & 1) != 0) users.back().gids.insert(11 + bit);
    }
  }
  return users;
}

// As Linux decides each right.
Rights PosixRightsOf(const AclUser& user, const Acl& acl) {
  if (user.uid == kFileOwner) return acl.at(kOwner);
  const Acl counted = (ModeOf(acl) & 070) == 0 ? AclOfMode(ModeOf(acl)) : Effective(acl);
  if (counted.contains({Tag::kUser, user.uid})) return counted.at({Tag::kUser, user.uid});
  std::optional<Rights> of_groups;
  for (const auto& [who, rights] : counted) {
    if (who.IsGroup() && user.gids.contains(who.IsNamed() ? who.id : kFileGroup))
      of_groups = of_groups.value_or(0) | rights;
  }
  return of_groups.value_or(counted.at(kOther));
}

// RFC 8881 6.2.1, for a directory.
Rights Nfs4RightsOf(const AclUser& user, const Aces& aces) {
  uint32_t allowed = 0, denied = 0;
  for (const Ace& ace : aces) {
    const auto is_named = [&](uint32_t id) { return ace.who == std::to_string(id); };
    const bool concerns =
        ace.who == "EVERYONE@" || (ace.who == "OWNER@" && user.uid == kFileOwner) ||
        (ace.who == "GROUP@" && user.gids.contains(kFileGroup)) ||
        ((ace.flags & Ace::kIsGroup) != 0 ? std::ranges::any_of(user.gids, is_named)
                                          : is_named(user.uid));
    if (!concerns || (ace.flags & Ace::kInheritOnly) != 0) continue;
    (ace.type == Ace::kAllow ? allowed : denied) |= ace.mask & ~(allowed | denied);
  }
  const uint32_t write = Ace::kWriteData | Ace::kDeleteChild;
  return ((allowed & kAceRead) != 0 ? kRead : 0) | ((allowed & write) == write ? kWrite : 0) |
         ((allowed & Ace::kExecute) != 0 ? kExecute : 0);
}

Acl RandomAcl(std::mt19937& random) {
  Acl acl = AclOfMode(random());
  for (uint32_t names = random() % 4; names > 0; --names) {
    const bool is_user = random() % 2 == 0;
    const auto id = static_cast<uint32_t>((is_user ? 1 : 11) + random() % 3);
    acl[{is_user ? Tag::kUser : Tag::kGroup, id}] = random() % 8;
  }
  if (CountNames(acl) > 0 || random() % 4 == 0) acl[kMask] = random() % 8;
  return acl;
}

std::string TranslatedText(const Aces& aces, bool is_directory = true) {
  const Translation read = FromAces(aces, is_directory).value();
  return (read.loss != nullptr ? "lossy " : "") + ShortText(read.acls);
}

TEST_CASE("acl: every list survives storing and NFSv4, and keeps its meaning there") {
  std::mt19937 random(1);
  const std::vector<AclUser> users = AllAclUsers();
  for (int round = 0; round < 1'000; ++round) {
    const Acls acls{RandomAcl(random), round % 2 == 0 ? RandomAcl(random) : Acl()};
    INFO(ShortText(acls));
    REQUIRE(IsWellFormed(ToStored(acls.access)));
    REQUIRE(FromStored(ToStored(acls.access), 0) == acls.access);
    REQUIRE(AclsOfText(ShortText(acls)) == acls);
    const Aces exact = ToExactAces(acls, true);
    REQUIRE(TranslatedText(exact) == ShortText(acls));
    REQUIRE(TranslatedText(ToExactAces({acls.access}, false), false) == ShortText({acls.access}));
    const Acls shown = FromAces(ToAces(acls, true), true)->acls;
    REQUIRE(Effective(shown.access) == Effective(acls.access));
    REQUIRE(Effective(shown.defaults) == Effective(acls.defaults));
    const Acl narrowed = AclOfMode(NarrowedMode(acls.access, kFileOwner, kFileGroup));
    REQUIRE(std::ranges::all_of(users, [&](const AclUser& user) {
      const Rights rights = PosixRightsOf(user, acls.access);
      return Nfs4RightsOf(user, exact) == PosixRightsOf(user, shown.access) &&
             (Nfs4RightsOf(user, exact) == rights || (ModeOf(acls.access) & 070) == 0) &&
             (PosixRightsOf(user, narrowed) & ~rights) == 0;
    }));
  }
}

TEST_CASE("acl: no NFSv4 list is widened") {
  std::mt19937 random(2);
  const std::vector<AclUser> users = AllAclUsers();
  const std::string names[] = {"OWNER@", "GROUP@", "EVERYONE@", "EVERYONE@", "1", "2", "11", "12"};
  size_t kept = 0, asked = 0;
  for (int round = 0; round < 3'000; ++round) {
    Aces aces(random() % 7);
    for (Ace& ace : aces) {
      ace.who = names[random() % std::size(names)];
      ace.type = random() % 3 == 0 ? Ace::kDeny : Ace::kAllow;
      ace.flags = ace.who.size() == 2 ? Ace::kIsGroup : 0;
      ace.mask = kAceAll & random();
      ace.mask |= kAceAll & (random() % 2 == 0 ? kAceAll : random());
    }
    const Acl acl = FromAces(aces, true)->acls.access;
    INFO(round << ": " << ShortText({acl}));
    REQUIRE(std::ranges::all_of(users, [&](const AclUser& user) {
      const Rights got = PosixRightsOf(user, acl), meant = Nfs4RightsOf(user, aces);
      kept += std::popcount(got);
      asked += std::popcount(meant);
      return (got & ~meant) == 0;
    }));
  }
  CHECK(kept > asked * 3 / 4);
}

TEST_CASE("acl: what has no POSIX meaning is reported, and narrowed") {
  const Ace all = {.mask = kAceAll, .who = "EVERYONE@"};
  const std::string open = "user::rwx,group::rwx,other::rwx";
  CHECK(TranslatedText({all}) == open);
  CHECK(TranslatedText({}) == "user::---,group::---,other::---");
  CHECK(TranslatedText({{Ace::kDeny, 0, kAceRead, "bob@example.com"}, all}) ==
        "lossy user::-wx,group::-wx,other::-wx");
  CHECK(TranslatedText({all, {Ace::kDeny, 0, kAceRead, "bob@example.com"}}) == "lossy " + open);
  CHECK(TranslatedText({{Ace::kDeny, 0, Ace::kDelete, "EVERYONE@"}, all}) == "lossy " + open);
  constexpr uint32_t kAudit = 2, kNoPropagate = 4;
  for (const Ace& odd :
       Aces{{kAudit, 0, kAceAll, "2"},
            {Ace::kAllow, 0, kAceAll, "bob"},
            {Ace::kAllow, 0, kAceAll, "4294967295"},
            {Ace::kAllow, 0, kAceAll, ""},
            {Ace::kAllow, 0, kAceAll, "MASK@"},
            {Ace::kAllow, Ace::kInheritOnly, kAceAll, "2"},
            {Ace::kAllow, Ace::kFileInherit | Ace::kInheritOnly, kAceAll, "2"},
            {Ace::kAllow, Ace::kInherit | Ace::kInheritOnly | kNoPropagate, 1, "2"}})
    CHECK(TranslatedText({odd}) == "lossy user::---,group::---,other::---");
  CHECK(TranslatedText({{Ace::kAllow, Ace::kInherit, kAceAll, "EVERYONE@"}}, false) ==
        "lossy " + open);
}

TEST_CASE("acl: a default list gets the base entries that it lacks from the directory") {
  Aces aces = ToAces({AclOfMode(0750)}, true);
  aces.push_back({Ace::kAllow, Ace::kInherit | Ace::kInheritOnly | Ace::kIsGroup, kAceAll, "12"});
  CHECK(FromAces(aces, true)->acls.defaults == AclsOfText("u::7,g::5,g:12:7,m::7,o::0").access);
}

TEST_CASE("acl: the longest lists fit what Linux carries, and longer ones are refused") {
  Acl acl = AclOfMode(0007);
  acl[kMask] = kAllRights;
  while (CountNames(acl) < kMaxNamedEntries) acl[{Tag::kUser, kMaxId - uint32_t(acl.size())}] = 1;
  Aces aces = ToExactAces({acl, acl}, true);
  xdr::Writer writer;
  EncodeAces(aces, writer);
  CHECK(writer.size() <= kMaxAcesBytes);
  CHECK(FromAces(aces, true)->acls == Acls{acl, acl});
  aces.push_back({.who = "7"});
  CHECK(absl::IsOutOfRange(FromAces(aces, true).status()));
}

TEST_CASE("acl: a stored list that nobody could have written is recognized") {
  pb::Acl stored = StoredAclsOfText("u::7,u:0:1,u:4294967294:7,g::5,m::7,o::0").access();
  REQUIRE(IsWellFormed(stored));
  SECTION("an id beyond the last") { stored.add_users(8); }
  SECTION("an id twice") { stored.set_users(1, 7); }
  SECTION("names without a mask") { stored.clear_group(); }
  SECTION("more than nine bits") { stored.set_mode(01000); }
  CHECK_FALSE(IsWellFormed(stored));
}

TEST_CASE("acl: entries are read as setfacl reads them") {
  CHECK(ShortText(AclsOfText("u::rw, g::r ,o:4,m:xr,d:u:7:-w-")) ==
        "user::rw-,group::r--,mask::r-x,other::r--,default:user:7:-w-");
  for (const char* text : {"", "x::r", "u::rwq", "u::8", "o:1:r", "u:1:r:w", "d", "us::r"})
    CHECK_FALSE(ParseEntry(text, IdOfNumber).ok());
}

}  // namespace
}  // namespace openefs::acl
