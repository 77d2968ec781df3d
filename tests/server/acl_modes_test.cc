// NFSv4 ACLs that no Linux server has. tests/cli/import_modes_test.py checks POSIX ACLs against the
// kernel.
#include "server/acl/acl_modes.h"

#include <arpa/inet.h>
#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <string>
#include <vector>

namespace openefs::acl {
namespace {

constexpr uint32_t kAllow = 0;
constexpr uint32_t kDeny = 1;
constexpr uint32_t kAudit = 2;
constexpr uint32_t kRead = 0x1;
constexpr uint32_t kAppend = 0x4;
constexpr uint32_t kWrite = 0x2 | kAppend;
constexpr uint32_t kAll = kRead | kWrite | 0x20;
constexpr uint32_t kDeleteChild = 0x40;
constexpr uint32_t kOnlyForNewFiles = 0x1 | 0x8;

struct Ace {
  uint32_t type;
  std::string who;
  uint32_t mask;
  uint32_t flags = 0;
};

std::string Encoded(const std::vector<Ace>& aces) {
  std::string bytes;
  const auto add = [&](size_t value) {
    const uint32_t word = htonl(static_cast<uint32_t>(value));
    bytes.append(reinterpret_cast<const char*>(&word), sizeof(word));
  };
  add(aces.size());
  for (const Ace& ace : aces) {
    for (const uint32_t word : {ace.type, ace.flags, ace.mask}) add(word);
    add(ace.who.size());
    bytes += ace.who + std::string(-ace.who.size() % 4, '\0');
  }
  return bytes;
}

uint32_t ModeOf(uint32_t mode, const std::vector<Ace>& aces) {
  return ModeOfNfs4Acl(Encoded(aces), {.mode = mode}).value().mode;
}

TEST_CASE("the first entry that may concern a user decides each right") {
  const Ace everyone = {kAllow, "EVERYONE@", kAll};
  CHECK(ModeOf(0660, {{kAllow, "2002", kRead | kWrite}}) == 0600);
  CHECK(ModeOf(04777, {everyone}) == 04777);
  CHECK(ModeOf(0750, {everyone}) == 0750);
  CHECK(ModeOf(0777, {{kDeny, "bob@example.com", kRead}, everyone}) == 0733);
  CHECK(ModeOf(0777, {everyone, {kDeny, "bob@example.com", kRead}}) == 0777);
  CHECK(ModeOf(0777, {{kAllow, "GROUP@", kRead}, {kDeny, "guests", kAll}, everyone}) == 0740);
  CHECK(ModeOf(0777, {{kDeny, "GROUP@", kAppend}, everyone}) == 0757);
  CHECK(ModeOf(0777, {{kDeny, "OWNER@", kAll}, {kAudit, "bob", kAll}, everyone}) == 0777);
  CHECK(ModeOf(0777, {{kAllow, "EVERYONE@", kRead | kAppend}}) == 0744);
  CHECK(ModeOf(0777, {}) == 0700);
}

TEST_CASE("a directory's entries for new files give no access to it") {
  const std::vector<Ace> inherited = {{kAllow, "EVERYONE@", kAll, kOnlyForNewFiles}};
  CHECK(ModeOf(S_IFDIR | 0777, inherited) == 0700);
  CHECK(ModeOfNfs4Acl(Encoded(inherited), {.mode = S_IFDIR}).value().is_inherited);
  CHECK(ModeOf(S_IFDIR | 0777, {{kDeny, "bob", kDeleteChild}, {kAllow, "GROUP@", kAll}}) == 0750);
}

TEST_CASE("an ACL that is cut short gives no mode") {
  const std::string whole = Encoded({{kDeny, "bob", kRead}, {kAllow, "EVERYONE@", kAll}});
  for (size_t size = 0; size < whole.size(); ++size) {
    CHECK_FALSE(ModeOfNfs4Acl(whole.substr(0, size), {.mode = 0777}).ok());
  }
  CHECK_FALSE(ModeOfPosixAcl("", {}).ok());
  CHECK_FALSE(ModeOfPosixAcl(std::string(12, '\7'), {}).ok());
}

}  // namespace
}  // namespace openefs::acl
