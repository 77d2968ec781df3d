#include "control/cluster/groups/circuit_breaker.h"

#include <map>
#include <utility>
#include "absl/strings/str_cat.h"
#include "common/mutex.h"

namespace openefs::control {
namespace {

enum class Circuit { kClosed, kOpen, kProbed };

// Shared with answers, which may come late.
class Circuits {
 public:
  // Whoever gets kOpen has to probe.
  Circuit Enter(GroupId group) {
    MutexLock lock(mu_);
    Circuit& circuit = circuits_[group];
    return circuit == Circuit::kOpen ? std::exchange(circuit, Circuit::kProbed) : circuit;
  }
  void Note(GroupId group, const absl::Status& outcome) {
    MutexLock lock(mu_);
    circuits_[group] = absl::IsUnavailable(outcome) ? Circuit::kOpen : Circuit::kClosed;
  }

 private:
  Mutex mu_;
  std::map<GroupId, Circuit> circuits_ ABSL_GUARDED_BY(mu_);
};

class CircuitBreaker final : public metadata::MetadataClient {
 public:
  explicit CircuitBreaker(metadata::MetadataClient* client) : client_(client) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    const GroupId group = request->group();
    if (group == kSystemGroup || request->fs_id() != 0)
      return client_->Execute(std::move(request), std::move(done));
    const Circuit circuit = circuits_->Enter(group);
    if (circuit == Circuit::kClosed) return Send(std::move(request), std::move(done));
    if (circuit == Circuit::kOpen) Probe(group);
    done(absl::UnavailableError(absl::StrCat("group ", group, " has no leader")));
  }
  GroupId GroupOf(FileSystemId fs_id) const override { return client_->GroupOf(fs_id); }

 private:
  void Send(std::unique_ptr<pb::SegmentRequest> request, metadata::SegmentCallback done) {
    const GroupId group = request->group();
    client_->Execute(std::move(request),
                     [circuits = circuits_, group, done = std::move(done)](auto response) mutable {
                       circuits->Note(group, response.status());
                       done(std::move(response));
                     });
  }

  // Renewing no lease is the lightest thing that only a leader does.
  void Probe(GroupId group) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(group);
    request->add_operations()->mutable_renew_leases();
    Send(std::move(request), [](const auto&) {});
  }

  metadata::MetadataClient* const client_;
  const std::shared_ptr<Circuits> circuits_ = std::make_shared<Circuits>();
};

}  // namespace

std::unique_ptr<metadata::MetadataClient> WithCircuitBreaker(metadata::MetadataClient* client) {
  return std::make_unique<CircuitBreaker>(client);
}

}  // namespace openefs::control
