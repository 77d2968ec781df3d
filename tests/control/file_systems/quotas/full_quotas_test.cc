#include "control/file_systems/quotas/full_quotas.h"

#include <catch2/catch.hpp>

#include "absl/strings/str_cat.h"

namespace openefs::control {
namespace {

// Users with a limit of 100 files each.
struct FillingUsers {
  explicit FillingUsers(uint32_t count) {
    for (uint32_t uid = 0; uid < count; ++uid) {
      metadata::QuotaSummary& quota = quotas.emplace_back();
      quota.id = MakeQuotaId(pb::QuotaId::USER, uid);
      *quota.record.mutable_limit() = MakeAmount(0, 100);
    }
  }

  // The levels that have grown.
  std::string Survey() {
    now_ms += 1'000;
    record = SurveyFullQuotas(record, quotas, now_ms, [](const auto& untitled) {
      std::vector<std::string> titles;
      for (const auto& quota : untitled) titles.push_back(absl::StrCat("u", quota.id.number()));
      return titles;
    });
    return absl::StrCat(record.almost_full().grown_ms() == now_ms ? "almost" : "",
                        record.full().grown_ms() == now_ms ? "full" : "");
  }
  std::string Fill(uint32_t uid, int64_t files) {
    quotas.at(uid).used.set_files(files);
    return Survey();
  }

  std::vector<metadata::QuotaSummary> quotas;
  pb::FullQuotas record;
  uint64_t now_ms = 0;
};

}  // namespace

TEST_CASE("a quota that hovers reaches each level once") {
  FillingUsers users(2);
  CHECK(users.Fill(0, 89).empty());
  CHECK(users.Fill(0, 90) == "almost");
  for (const int files : {86, 99}) CHECK(users.Fill(0, files).empty());
  CHECK(users.Fill(0, 100) == "full");
  for (const int files : {95, 100, 85, 91}) CHECK(users.Fill(0, files).empty());
  CHECK((users.record.almost_full().count() == 1 && users.record.full().count() == 0));
  CHECK(users.Fill(1, 100) == "full");
  CHECK(users.Fill(0, 84).empty());
  CHECK(users.Fill(0, 90) == "almost");
}

TEST_CASE("a limit on bytes is reached when a client's write no longer fits") {
  FillingUsers users(1);
  *users.quotas[0].record.mutable_limit() = MakeAmount(int64_t{10} << 30, 0);
  users.quotas[0].used.set_bytes((int64_t{10} << 30) - (2 << 20));
  CHECK(users.Survey() == "almost");
  users.quotas[0].used.set_bytes((int64_t{10} << 30) - 600'000);
  CHECK(users.Survey() == "full");

  FillingUsers small(1);
  *small.quotas[0].record.mutable_limit() = MakeAmount(8 << 20, 0);
  small.quotas[0].used.set_bytes((7 << 20) + 4'096);
  CHECK(small.Survey() == "full");
}

TEST_CASE("all quotas of a file system fit one record, which names the one that came last") {
  FillingUsers users(kMaxQuotas);
  for (metadata::QuotaSummary& quota : users.quotas) quota.used.set_files(100);
  CHECK(users.Fill(77, 0) == "full");
  CHECK(users.Fill(77, 100) == "full");
  CHECK(users.record.full().count() == kMaxQuotas);
  CHECK(users.record.full().examples(0).title() == "u77");
  CHECK(users.record.ByteSizeLong() < 50'000);
  const std::string before = users.record.SerializeAsString();
  CHECK(users.Survey().empty());
  CHECK(users.record.SerializeAsString() == before);
}

}  // namespace openefs::control
