// The pace of moves against the leader's real table, with a clock that the test moves.
#include "control/scheduler/background_window.h"

#include <catch2/catch.hpp>

#include "metadata/service/throughput_table.h"
#include "tests/control/jobs/job_on_groups.h"

namespace openefs::control {
namespace {

class Leader final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    auto response = std::make_unique<pb::SegmentResponse>();
    *response->add_results()->mutable_grants() = Share(request->operations(0).share_throughput());
    done(std::move(response));
  }

  // So many rounds of the job, while a front-end has these quiet clients.
  void Pass(int rounds, uint32_t clients, uint32_t late_requests = 0, int round_ms = 100) {
    pb::ShareThroughput front_end;
    pb::ShareThroughput::Demand& demand = *front_end.add_demands();
    demand.set_fs_id(1);
    demand.set_clients(clients);
    demand.set_quiet_requests(100);
    demand.set_late_requests(late_requests);
    JobContext context{*this, on_.blobs, on_.connect, on_.clock, on_.signal, nullptr, on_.items};
    for (int i = 0; i < rounds; ++i) {
      for (int ms = 0; ms < round_ms; ms += 100) {
        on_.clock.AdvanceMs(100);
        if (clients > 0) Share(front_end);
      }
      window.Rest(context, /*work_ms=*/0);
    }
  }

  BackgroundWindow window;

 private:
  pb::GrantsResult Share(const pb::ShareThroughput& request) {
    const auto no_balance = [](FileSystemId) { return metadata::ThroughputTable::Balance(); };
    return table_.Share(request, no_balance, on_.clock.MonotonicMs());
  }

  JobOnGroups on_{nullptr};
  metadata::ThroughputTable table_;
};

}  // namespace

TEST_CASE("moves take all the time alone, half beside clients, and little while those are late") {
  Leader leader;
  leader.Pass(30, /*clients=*/0);
  CHECK(leader.window.runs() == 64);
  CHECK(leader.window.RestMs(10) == 0);
  leader.Pass(30, /*clients=*/20);
  CHECK(leader.window.runs() == 16);
  CHECK(leader.window.RestMs(10) == 10);
  leader.Pass(20, /*clients=*/20, /*late_requests=*/10);
  CHECK(leader.window.runs() == 4);
  CHECK(leader.window.RestMs(10) == 70);
  leader.Pass(80, /*clients=*/20);
  CHECK(leader.window.runs() == 16);
}

TEST_CASE("moves slow down also where a round lasts longer than the leader remembers it") {
  Leader leader;
  leader.Pass(30, /*clients=*/0);
  leader.Pass(8, /*clients=*/20, /*late_requests=*/10, /*round_ms=*/1'000);
  CHECK(leader.window.runs() == 4);
  CHECK(leader.window.RestMs(10) == 10);
}

}  // namespace openefs::control
