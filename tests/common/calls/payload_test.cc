#include "common/calls/payload.h"

#include <catch2/catch.hpp>

namespace openefs::calls {
namespace {

TEST_CASE("fields come back from their payload, however it is cut into pieces") {
  std::string first = "first", empty, last(300, 'l');
  const PayloadFields fields{&first, &empty, &last};
  const Buffer whole = TakePayload(fields).at(0);
  CHECK(first + empty + last == "");
  for (size_t cut = 0; cut <= whole.size(); ++cut) {
    first = empty = last = "left over";
    REQUIRE(
        RestorePayload({whole.Slice(0, cut), Buffer(), whole.Slice(cut, whole.size())}, fields));
    REQUIRE(first + "/" + empty + "/" + last == "first//" + std::string(300, 'l'));
  }
}

TEST_CASE("a payload that is not one of these fields is refused") {
  std::string one = "one", two = "two";
  const Buffer whole = TakePayload({&one, &two}).at(0);
  for (size_t cut = 1; cut < whole.size(); ++cut) {
    CHECK_FALSE(RestorePayload({whole.Slice(0, cut)}, {&one, &two}));
  }
  CHECK_FALSE(RestorePayload({whole}, {&one}));
  CHECK_FALSE(RestorePayload({whole}, {}));
  CHECK_FALSE(RestorePayload({Buffer::Copy("\xff\xff\xff\xff")}, {&one}));
}

}  // namespace
}  // namespace openefs::calls
