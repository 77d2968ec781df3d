#include "server/nfs4/asked_tunnels.h"

#include <catch2/catch.hpp>

namespace openefs::nfs4 {
namespace {

TEST_CASE("asked tunnels: a new connection belongs to the host's only asked client, once") {
  AskedTunnels asked;
  asked.Note("host", 7, 0);
  CHECK(asked.Take("another host", 0, 1) == 0);
  CHECK(asked.Take("host", 0, 1) == 7);
  CHECK(asked.Take("host", 0, 1) == 0);
}

TEST_CASE("asked tunnels: a new mount is taken for no client that has answered or is overdue") {
  AskedTunnels asked;
  asked.Note("host", 7, 0);
  asked.Note("host", 8, 0);
  CHECK(asked.Take("host", 0, 1) == 0);
  CHECK(asked.Take("host", 7, 1) == 7);
  CHECK(asked.Take("host", 0, AskedTunnels::kRememberMs) == 0);
}

}  // namespace
}  // namespace openefs::nfs4
