#include "host/recovery/check_nodes.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <vector>

#include "absl/strings/str_cat.h"

namespace openefs {
namespace {

// Has groups 0 and 1. Its first check runs until two nodes have begun one, or fails at length.
class CheckingNode final : public calls::Caller {
 public:
  explicit CheckingNode(std::atomic<int>* begun) : begun_(*begun) {}

  void Call(calls::Method method, calls::Message request, int64_t,
            calls::ReplyCallback done) override {
    if (is_down) return done(absl::UnavailableError("down"));
    if (method == calls::Method::kMetadataStatus) {
      pb::MetadataNodeStatus status;
      for (const GroupId group : {0, 1}) status.add_groups()->set_group(group);
      return done(calls::Message{status.SerializeAsString(), {}});
    }
    pb::StoreCheckRequest check;
    const bool begins = check.ParseFromString(request.header) && check.id() == 0;
    if (begins && is_running_) return done(absl::FailedPreconditionError("running already"));
    if (begins && check.group() == 0) ++begun_;
    if (++questions_ > 30) return done(absl::NotFoundError("it worked alone"));
    is_running_ = begins || begun_ < 2;
    pb::StoreCheckStatus status;
    status.set_id(1);
    status.set_running(is_running_);
    done(calls::Message{status.SerializeAsString(), {}});
  }
  void Send(calls::Method, calls::Message) override {}
  bool IsUp() const override { return !is_down; }

  bool is_down = false;

 private:
  std::atomic<int>& begun_;
  bool is_running_ = false;
  int questions_ = 0;
};

}  // namespace

TEST_CASE("metadata nodes check their replicas at the same time, and are reported in order") {
  std::atomic<int> begun = 0;
  CheckingNode first(&begun), second(&begun), third(&begun);
  second.is_down = true;
  std::vector<std::string> heard;
  CheckMetadataNodes({{1, &first}, {2, &second}, {3, &third}},
                     [&](const std::string& what, const auto& status) {
                       heard.push_back(absl::StrCat(what, ":", status.status().message()));
                     });
  CHECK(heard == std::vector<std::string>{"node 1 group 0:", "node 1 group 1:", "node 2:down",
                                          "node 3 group 0:", "node 3 group 1:"});
}

}  // namespace openefs
