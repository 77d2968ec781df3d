#include "server/traffic/activity.h"

#include <algorithm>
#include <utility>

namespace openefs::traffic {
namespace {

constexpr int64_t kWindowNs = 2'000'000'000;
constexpr int64_t kMinuteNs = 60'000'000'000;
constexpr int64_t kWholeMinutes = 5;
// Together some 4 KB of a front-end's heartbeat.
constexpr int kMostClients = 16;
constexpr int kSamples = 64;
// A flow keeps up to six minutes, and a front-end may have thousands of flows.
constexpr int kSamplesOfMinute = 32;
// Each takes some 300 bytes until its window ends, and clients choose their uids.
constexpr size_t kMostUsersOfWindow = 1'024;

using ClientCounts = google::protobuf::RepeatedPtrField<pb::Activity::Client>;

void KeepBusiest(ClientCounts& clients) {
  const int kept = std::min(clients.size(), kMostClients);
  std::partial_sort(
      clients.pointer_begin(), clients.pointer_begin() + kept, clients.pointer_end(),
      [](const auto* a, const auto* b) { return a->metered_bytes() > b->metered_bytes(); });
  clients.DeleteSubrange(kept, clients.size() - kept);
}

void AddCounts(const pb::Activity::Client& part, pb::Activity::Client& sum) {
  sum.set_requests(sum.requests() + part.requests());
  sum.set_read_bytes(sum.read_bytes() + part.read_bytes());
  sum.set_written_bytes(sum.written_bytes() + part.written_bytes());
  sum.set_metered_bytes(sum.metered_bytes() + part.metered_bytes());
  sum.set_request_us(sum.request_us() + part.request_us());
  sum.set_waited_us(sum.waited_us() + part.waited_us());
  sum.mutable_latencies()->Resize(std::max(sum.latencies_size(), part.latencies_size()), 0);
  for (int i = 0; i < part.latencies_size(); ++i)
    sum.set_latencies(i, sum.latencies(i) + part.latencies(i));
}

void MergeClients(const ClientCounts& parts, ClientCounts& sums) {
  for (const pb::Activity::Client& part : parts) {
    const auto sum = std::find_if(sums.begin(), sums.end(), [&](const auto& each) {
      return each.uid() == part.uid() && each.address() == part.address();
    });
    if (sum == sums.end()) {
      *sums.Add() = part;
    } else {
      AddCounts(part, *sum);
    }
  }
}

}  // namespace

void Activity::Client::Add(const Outcome& outcome, uint64_t metered_bytes, int64_t now_ns) {
  latencies.Observe(now_ns - outcome.came_ns);
  counts.set_requests(counts.requests() + 1);
  counts.set_read_bytes(counts.read_bytes() + outcome.io.read_bytes);
  counts.set_written_bytes(counts.written_bytes() + outcome.io.written_bytes);
  counts.set_metered_bytes(counts.metered_bytes() + metered_bytes);
  counts.set_request_us(counts.request_us() +
                        static_cast<uint64_t>(now_ns - outcome.came_ns) / 1'000);
  counts.set_waited_us(counts.waited_us() + static_cast<uint64_t>(outcome.waited_ns) / 1'000);
}

pb::Activity::Client Activity::Client::Finish() && {
  counts.mutable_latencies()->Assign(latencies.counts().begin(), latencies.counts().end());
  return std::move(counts);
}

void Activity::Add(const std::string& address, const Outcome& outcome, int64_t now_ns) {
  const uint64_t metered = metering::MeteredBytes(outcome.io);
  clients_[address].Add(outcome, metered, now_ns);
  if (users_.size() < kMostUsersOfWindow || users_.contains(outcome.uid))
    users_[outcome.uid].Add(outcome, metered, now_ns);
  current_.set_requests(current_.requests() + 1);
  Draw(metered, kSamples, &current_, [&](pb::Activity::Sample& sample) {
    sample.set_inode(outcome.inode);
    sample.set_metered_bytes(static_cast<uint32_t>(metered));
  });
}

// Weighted reservoir sampling with replacement. Each sample is a reservoir of one, which the new
// bytes take with the probability of their share. Rounding at random makes that one draw for all.
void Activity::Draw(uint64_t metered_bytes, int samples, pb::Activity* sum,
                    absl::FunctionRef<void(pb::Activity::Sample&)> replace) {
  sum->set_metered_bytes(sum->metered_bytes() + metered_bytes);
  while (sum->samples_size() < samples) sum->add_samples();
  const uint64_t all = sum->metered_bytes();
  const uint64_t taken = (samples * metered_bytes + random_.Next64() % all) / all;
  const uint64_t first = taken == 0 ? 0 : random_.Next64() % samples;
  for (uint64_t i = first; i < first + taken; ++i)
    replace(*sum->mutable_samples(static_cast<int>(i % samples)));
}

void Activity::Merge(const pb::Activity& part, int samples, pb::Activity* sum) {
  MergeClients(part.clients(), *sum->mutable_clients());
  MergeClients(part.users(), *sum->mutable_users());
  sum->set_requests(sum->requests() + part.requests());
  Draw(part.metered_bytes(), samples, sum, [&](pb::Activity::Sample& sample) {
    sample = part.samples(static_cast<int>(random_.Next64() % part.samples().size()));
  });
}

void Activity::Tick(int64_t now_ns) {
  if (now_ns - began_ns_ < kWindowNs) return;
  last_ = std::exchange(current_, {});
  last_.set_elapsed_ms(
      static_cast<uint32_t>((now_ns - std::exchange(began_ns_, now_ns)) / 1'000'000));
  for (auto& [address, client] : std::exchange(clients_, {})) {
    client.counts.set_address(address);
    *last_.add_clients() = std::move(client).Finish();
  }
  for (auto& [uid, user] : std::exchange(users_, {})) {
    user.counts.set_uid(uid);
    *last_.add_users() = std::move(user).Finish();
  }
  KeepBusiest(*last_.mutable_clients());
  KeepBusiest(*last_.mutable_users());
  const int64_t number = now_ns / kMinuteNs;
  minutes_.erase(minutes_.begin(), minutes_.lower_bound(number - kWholeMinutes));
  if (last_.requests() == 0) return;
  pb::Activity& minute = minutes_[number];
  Merge(last_, kSamplesOfMinute, &minute);
  KeepBusiest(*minute.mutable_clients());
  KeepBusiest(*minute.mutable_users());
}

// The time does not depend on the flow's age, so that the rates of all flows can be compared.
pb::Activity Activity::Recent() {
  pb::Activity recent;
  for (const auto& [number, minute] : minutes_) Merge(minute, kSamples, &recent);
  KeepBusiest(*recent.mutable_clients());
  KeepBusiest(*recent.mutable_users());
  recent.set_elapsed_ms(
      static_cast<uint32_t>((kWholeMinutes * kMinuteNs + began_ns_ % kMinuteNs) / 1'000'000));
  return recent;
}

uint64_t Activity::RecentBytes() const {
  uint64_t bytes = current_.metered_bytes();
  for (const auto& [number, minute] : minutes_) bytes += minute.metered_bytes();
  return bytes;
}

}  // namespace openefs::traffic
